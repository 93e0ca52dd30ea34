namespace Throttle.Core.Buckets;

/// <summary>The effect of a change with an id, such as a credit.</summary>
/// <param name="At">The instant of the change, in ticks.</param>
/// <param name="Before">The permits in the bucket before the change; negative for a debt.</param>
/// <param name="After">The permits in the bucket after the change.</param>
internal readonly record struct Receipt(long At, long Before, long After);
