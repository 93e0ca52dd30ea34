namespace Throttle.Client;

/// <summary>The state of a bucket at one instant. It is no answer to a request.</summary>
/// <param name="Limit">The most permits that one call can take.</param>
/// <param name="Remaining">The permits that can be taken now.</param>
/// <param name="ResetAfter">How long until the bucket is fresh if nobody takes more.</param>
public readonly record struct BucketLevel(long Limit, long Remaining, TimeSpan ResetAfter);
