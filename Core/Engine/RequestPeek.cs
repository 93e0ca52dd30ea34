using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>Predicts the answer of a bucket to a request that may have an id. Nothing is taken.</summary>
internal static class RequestPeek
{
    /// <summary>Returns the answer that a call would get now. A bucket that has granted its id would not refuse the repeat.</summary>
    public static async ValueTask<Answer<LimiterDecision>> PeekAsync(
        this IBuckets buckets, BucketCall call, long maxWaitTicks, OnceRequest? once, CancellationToken cancellationToken)
    {
        var peek = new PeekOp(call.Permits, maxWaitTicks);
        var answer = await buckets.RunAsync(call, peek, cancellationToken).ConfigureAwait(false);
        var isRefusal = answer is { IsAnswered: true, Value.IsAllowed: false };
        if (once is null || !isRefusal || !await MayHaveGrantedAsync(buckets, call, once, cancellationToken).ConfigureAwait(false))
        {
            return answer;
        }

        var level = answer.Value;
        return new(LimiterDecision.Allowed(level.Limit, level.Remaining, 0, level.ResetAfterTicks, default));
    }

    /// <summary>In doubt this is true: an early retry does less harm than sending away a request that is paid for.</summary>
    private static async ValueTask<bool> MayHaveGrantedAsync(
        IBuckets buckets, BucketCall call, OnceRequest once, CancellationToken cancellationToken)
    {
        if (!call.Rule.Limit.HasBuckets)
        {
            return false;
        }

        var find = new FindRequestOp(once.Request.Id);
        var trace = await buckets.RunAsync(call.ToBucket(), find, cancellationToken).ConfigureAwait(false);
        return !trace.IsAnswered || trace.Value.IsGranted;
    }
}
