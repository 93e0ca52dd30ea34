namespace Throttle.Core.Buckets.Ops;

/// <summary>The level of a bucket itself, which a plan or an override without buckets hides from requests.</summary>
/// <param name="Limit">The most permits that the bucket can hold or grant.</param>
/// <param name="Remaining">The permits left.</param>
/// <param name="ResetAfterTicks">The time until the bucket is full.</param>
/// <param name="Used">The permits that count now, which can be more than the limit.</param>
/// <param name="RestingUse">The permits that the most used of the resting quotas counts; 0 if none rests.</param>
internal sealed record BucketUse(long Limit, long Remaining, long ResetAfterTicks, long Used, long RestingUse);
