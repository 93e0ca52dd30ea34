using System.Globalization;
using Throttle.Client.Rules;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>Returns or renews the permits that a grain call has granted.</summary>
/// <remarks>The awaits keep their context, because the caller may be a grain.</remarks>
/// <param name="grain">The bucket's grain.</param>
/// <param name="reply">The bucket's reply.</param>
/// <param name="inline">The bucket, if its limit is given in code.</param>
internal sealed class GrainGrant(IBucketGrain grain, BucketReply reply, InlineBucket? inline = null)
{
    public BucketReply Reply => reply;

    public bool IsLease => reply.LeaseId != default;

    public TimeProvider Time => CallersRules.ClockOf(grain, TimeProviderNames.Grains);

    /// <returns>Whether this call has given permits back.</returns>
    public async Task<bool> ReturnAsync(CancellationToken cancellationToken)
    {
        // The permits of an unlimited plan or override did not come from the bucket.
        var isUnlimited = reply.Remaining == Limits.MaxPermits;
        if (!reply.IsAllowed || reply.Permits == 0 || isUnlimited)
        {
            return false;
        }

        if (!GrantNumbers.MayBeOf(grain.GetGrainId(), reply.GrantNumber))
        {
            throw new InvalidOperationException("The reply is from another bucket; return it to the rule and key that have granted it.");
        }

        if (IsLease)
        {
            var ended = await RunAsync(new ReturnOp(reply.Grant), cancellationToken);
            return ended.IsReturned;
        }

        var refunded = await RefundAsync(cancellationToken);
        return refunded.IsReturned;
    }

    public Task<long?> RenewAsync() => RunAsync(new RenewOp(reply.LeaseId), CancellationToken.None);

    /// <summary>Refunds the grant under an id that every copy of the reply yields. The bucket's receipt stops a second refund.</summary>
    private async Task<RefundResult> RefundAsync(CancellationToken cancellationToken)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{reply.ValidAt} {reply.Permits} {reply.Remaining} {reply.GrantNumber}");
        var refund = new RefundOp(reply.Grant, RequestNote.ReceiptId("grant", name), RequestNote.NextCall());
        return await RunAsync(refund with { ResetAfterTicks = reply.ResetAfterTicks }, cancellationToken);
    }

    private async Task<TResult> RunAsync<TResult>(IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        if (inline is not null)
        {
            // An operation carries no limit, and a new activation has none before a call brings it.
            await inline.GetStateAsync(cancellationToken);
        }

        var answer = await grain.RunAsync(op, cancellationToken);
        return BucketGrainOperations.ValueOf(answer);
    }
}
