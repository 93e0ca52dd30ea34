namespace Throttle.Core.Buckets;

/// <summary>The place of a bucket in its <see cref="LimitHistory"/>.</summary>
/// <param name="Version">The version of the rules that last applied to it.</param>
/// <param name="OverridesAt">The latest start or end of an override that has applied to it, in ticks; 0 for none.</param>
internal readonly record struct Followed(long Version, long OverridesAt);
