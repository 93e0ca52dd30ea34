using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>Keeps the refund of an answer that a process has counted locally away from the real bucket.</summary>
internal static class RefundRoute
{
    /// <summary>Refunds the bucket that has paid. If that is the local one of another process, nothing comes back.</summary>
    public static async ValueTask<Answer<RefundResult>> RefundAsync(
        this IBuckets buckets, BucketCall call, RefundOp op, CancellationToken cancellationToken)
    {
        var mayBeLocal = call.Rule.OnError == OnError.Local;
        var own = mayBeLocal ? buckets.FindLocalGrant(call, op) : null;
        var isMarked = mayBeLocal && op.IsDated && LocalInstant.IsLocal(op.Grant.ValidAt);
        var isReal = own is null && !isMarked;

        // A caller's own clock can look marked. And both buckets have paid for an id that was repeated across the edge of an outage.
        var isInDoubt = own is null ? isMarked : !isMarked;
        if (isInDoubt && op.Request != default)
        {
            var trace = await buckets.RunAsync(call, new FindRequestOp(op.Request, op.Id), cancellationToken).ConfigureAwait(false);
            if (!trace.IsAnswered && own is null)
            {
                return trace.Without<RefundResult>();
            }

            isReal = trace.IsAnswered && trace.Value.State is not null;
        }

        if (isReal)
        {
            return await buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }

        var nothing = new RefundResult(OnceOutcome.New, IsReturned: false) { IsLocal = true };
        return own is { } grant ? buckets.RefundLocal(call, op with { Grant = grant }) : new(nothing);
    }
}
