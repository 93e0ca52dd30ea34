using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;

namespace Throttle.Core.Regions;

/// <summary>
/// Counts the grants of buckets that regions share. Permits for which a caller waits are counted when the wait is over, because a caller
/// that gives up takes nothing.
/// </summary>
internal sealed class RegionBuckets(IBuckets inner, RegionCounts regionCounts) : IBuckets
{
    public bool TryAcquire(in BucketCall call, out LimiterDecision decision)
    {
        if (!inner.TryAcquire(call, out decision))
        {
            return false;
        }

        Count(call, decision);
        return true;
    }

    public async ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var answer = await inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
        Count(call, answer);
        return answer;
    }

    public async ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var answers = await inner.AcquireAllAsync(calls, maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
        var isTaken = !calls.Where((call, i) => answers[i].Stops(call.Rule)).Any();
        for (var i = 0; i < calls.Length && isTaken; i++)
        {
            Count(calls[i], answers[i]);
        }

        return answers;
    }

    public async ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var answer = await inner.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        if (call.Rule.AcrossRegions && answer.IsAnswered && op.ReturnedBy(answer.Value!) is not 0 and var returned)
        {
            regionCounts.Count(call.Rule.BucketsId, call.Key, Math.Max(0, -returned), Math.Max(0, returned));
        }

        return answer;
    }

    private void Count(in BucketCall call, in Answer<LimiterDecision> answer)
    {
        if (answer.IsGranted())
        {
            Count(call, answer.Value);
        }
    }

    private void Count(in BucketCall call, in LimiterDecision decision)
    {
        if (call.Rule.AcrossRegions && decision.Grant.Permits > 0)
        {
            regionCounts.Count(call.Rule.BucketsId, call.Key, decision.Grant.Permits, 0);
        }
    }
}
