using Throttle.Core.Buckets.Ops;

namespace Throttle.Core.Buckets;

/// <summary>The parts of a call that can make a bucket larger. An owner that is short of memory checks them before the call.</summary>
/// <remarks>Repeats, settlements, returned leases and requests beyond the limit never need room.</remarks>
/// <param name="Permits">The permits to take; 0 for none.</param>
/// <param name="MaxWaitTicks">The longest acceptable wait.</param>
/// <param name="Op">The <see cref="IBucketOp{TResult}"/> of the call, if it has one.</param>
internal readonly record struct Demand(long Permits = 0, long MaxWaitTicks = 0, object? Op = null)
{
    /// <summary>A quick check that spares plain requests the others.</summary>
    /// <param name="hasArray">See <see cref="Bucket.HasArray"/>.</param>
    public bool MayNeedRoom(bool hasArray) => hasArray || MaxWaitTicks > 0 || Op is not null;

    /// <summary>Whether the call would make this bucket larger.</summary>
    public bool NeedsRoom<TState>(in BucketRef<TState> bucket)
        where TState : struct => Op switch
        {
            null => GrantNeedsRoom(bucket, Permits, MaxWaitTicks),
            AcquireOnceOp once => RequestAdmission.WouldRemember(bucket, once)
                || once is { NotBeforeTicks: not null, Request.Units: 0 },
            RefundOp refund => refund.Id != default && bucket.FindReceipt(refund.Id) is null,
            CreditOp credit => bucket.FindReceipt(CreditOp.ReceiptIdOf(credit.Id)) is null,
            DebitOp debit => bucket.FindReceipt(CreditOp.ReceiptIdOf(debit.Id)) is null,
            ResetOnceOp reset => bucket.Ledger?.Ids is not { RequestCount: > 0 } && bucket.FindReceipt(reset.ReceiptId) is null,
            PauseOp pause => pause.Ticks > 0 && bucket.Ledger is null,
            _ => false,
        };

    private static bool GrantNeedsRoom<TState>(in BucketRef<TState> bucket, long permits, long maxWaitTicks)
        where TState : struct
    {
        var decision = bucket.Peek(permits, maxWaitTicks);
        if (permits == 0 || !decision.IsAllowed)
        {
            return false;
        }

        return decision.DelayTicks > 0 || bucket.Limiter.WouldGrow(bucket.State, bucket.Now);
    }
}
