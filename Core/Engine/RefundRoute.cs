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
        var looksLocal = call.Rule.OnError == OnError.Local && op.IsDated && LocalInstant.Covers(op.Grant.ValidAt, call.Rule);
        if (!looksLocal)
        {
            return await buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }

        if (buckets.TryRefundLocal(call, op) is { } own)
        {
            return own;
        }

        var nothing = new RefundResult(OnceOutcome.New, IsReturned: false) { IsLocal = true };
        if (op.Request == default)
        {
            return new(nothing);
        }

        // An instant from the caller's own clock can look marked. The id of the request is the better proof.
        var trace = await buckets.RunAsync(call, new FindRequestOp(op.Request, op.Id), cancellationToken).ConfigureAwait(false);
        if (!trace.IsAnswered)
        {
            return trace.Without<RefundResult>();
        }

        return trace.Value.State is null ? new(nothing) : await buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
    }
}
