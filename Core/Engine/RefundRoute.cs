using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;

namespace Throttle.Core.Engine;

/// <summary>Keeps a refund away from a real bucket that has not paid, above all for an answer that was counted locally.</summary>
internal static class RefundRoute
{
    /// <summary>Refunds the bucket that has paid. If that is the local one of another process, nothing comes back.</summary>
    public static async ValueTask<Answer<RefundResult>> RefundAsync(
        this IBuckets buckets, BucketCall call, RefundOp op, CancellationToken cancellationToken)
    {
        // If asking failed, the caller would repeat the refund for the request's other rules, too.
        if (op.Payer == RefundPayer.Nobody && op.Request == default)
        {
            return new(new RefundResult(OnceOutcome.New, IsReturned: false));
        }

        var mayBeLocal = call.Rule.CountsLocally;
        var own = mayBeLocal ? buckets.FindLocalGrant(call, op) : null;
        var isMarked = mayBeLocal && op.IsDated && LocalInstant.IsLocal(op.Grant.ValidAt);
        var isReal = own is null && !isMarked;

        // A caller's own clock can look marked. And both buckets have paid for an id that was repeated across the edge of an outage.
        var isInDoubt = own is null ? isMarked : !isMarked;
        if (isInDoubt && op.Request != default)
        {
            var trace = await buckets.RunAsync(call, new FindRequestOp(op.Request, op.Id), cancellationToken).ConfigureAwait(false);
            isReal = trace.IsAnswered && trace.Value.HasPaid;
        }

        if (isReal)
        {
            return await buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }

        var nothing = new RefundResult(OnceOutcome.New, IsReturned: false) { IsLocal = true };
        return own is { } grant ? buckets.RefundLocal(call, op with { Grant = grant }) : new(nothing);
    }
}
