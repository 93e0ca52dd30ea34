using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Answers for limits without buckets, such as a block. Nobody keeps anything about the key, so they need no owner.</summary>
internal static class BucketlessCalls
{
    public static bool TryAcquire(in BucketCall call, MonotonicClock clock, out LimiterDecision decision)
    {
        var limit = call.Rule.Limit;
        decision = limit.HasBuckets ? default : Bucket.Create(limit, clock.Now).Acquire(call.Permits, clock.Now);
        return !limit.HasBuckets;
    }

    /// <returns>Null if the call needs a bucket.</returns>
    public static Answer<TResult>? TryRun<TResult>(in BucketCall call, IBucketOp<TResult> op, MonotonicClock clock) =>
        call.IsToResting || call.Rule.Limit.HasBuckets ? null : new(Bucket.Create(call.Rule.Limit, clock.Now).Run(op, clock.Now));
}
