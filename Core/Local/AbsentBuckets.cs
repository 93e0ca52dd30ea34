using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>Buckets that cannot be asked. Each call fails at once.</summary>
/// <param name="reason">The reason of the failures.</param>
/// <param name="bucketless">The clock of limits without buckets, which then answer; null if they fail, too.</param>
internal sealed class AbsentBuckets(FailureReason reason, MonotonicClock? bucketless = null) : IBuckets
{
    private readonly Failure _failure = Failure.Of(reason);

    public ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) => new(Acquire(call));

    public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
        new(Array.ConvertAll(calls, Acquire));

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var answer = bucketless is null ? null : BucketlessCalls.TryRun(call, op, bucketless);
        return new(answer ?? Answer<TResult>.Failed(_failure));
    }

    private Answer<LimiterDecision> Acquire(BucketCall call) =>
        bucketless is not null && BucketlessCalls.TryAcquire(call, bucketless, out var decision)
            ? new(decision)
            : Answer<LimiterDecision>.Failed(_failure);
}
