using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;

namespace Throttle.Core.Local;

/// <summary>Buckets that cannot be asked. Each call fails at once.</summary>
internal sealed class AbsentBuckets(FailureReason reason) : IBuckets
{
    private readonly Failure _failure = Failure.Of(reason);

    public ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
        new(Answer<LimiterDecision>.Failed(_failure));

    public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
        new(Array.ConvertAll(calls, _ => Answer<LimiterDecision>.Failed(_failure)));

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
        new(Answer<TResult>.Failed(_failure));
}
