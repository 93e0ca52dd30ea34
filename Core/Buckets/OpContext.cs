namespace Throttle.Core.Buckets;

/// <summary>The facts that only the owner of a bucket can tell an operation.</summary>
/// <param name="IsOutOfIds">Whether the owner can remember no more requests; see <see cref="IdBudget"/>.</param>
internal readonly record struct OpContext(bool IsOutOfIds);
