namespace Throttle.Grains.Usage;

/// <summary>A request for permits that has passed no engine.</summary>
/// <param name="BucketsId">The first part of the grain's key.</param>
/// <param name="Key">The key of the bucket, as the caller has spelled it.</param>
/// <param name="Permits">The permits asked for.</param>
/// <param name="Plan">The plan that the caller has named, or null.</param>
internal readonly record struct DirectRequest(string BucketsId, string Key, long Permits, string? Plan);
