using System.ComponentModel;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Returns a grant; see <see cref="ILimiter{TState}.Return"/>. Waiting callers move up.</summary>
/// <param name="Grant">The grant.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReturnOp(Grant Grant) : IBucketOp<ReturnResult>
{
    /// <summary>Ending a lease twice does no harm. Other permits could be returned twice, unless they have a receipt.</summary>
    public bool IsRepeatable => IsOfLease || HasReceipt;

    /// <summary>Whether the permits came from the key's balance; null if they came from the limit that the key has now.</summary>
    internal bool? IsOfBalance { get; init; }

    /// <summary>Whether no caller knows of these permits, so that nobody else can return them.</summary>
    internal bool IsOwed { get; private init; }

    /// <summary>Whether the instant of the permits has passed unused. A part that has refilled since may stay taken.</summary>
    internal bool IsOverdue { get; init; }

    /// <summary>Whether the grant is <see cref="LimiterDecision.IsLocal"/>. Such an operation never leaves its process.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>The receipt that keeps owed credits from coming back twice; empty for none.</summary>
    internal Guid ReceiptId { get; init; }

    internal bool IsOfLease => Grant.LeaseId != default;

    internal bool HasReceipt => ReceiptId != default;

    /// <summary>How much longer the receipt may last, in ticks. A return of 0 permits only shortens that time.</summary>
    internal long ReceiptTicks { get; init; }

    /// <summary>Returns the grant of an answer that does not reach its caller.</summary>
    internal static ReturnOp OfUnseen(in LimiterDecision granted) => Of(granted) with { IsOwed = true };

    /// <summary>Returns a grant whose instant has passed unused.</summary>
    internal static ReturnOp OfOverdue(in LimiterDecision granted)
    {
        var isTimeless = granted.ResetAfterTicks == Ticks.Never || granted.Grant.LeaseId != default;
        return isTimeless ? Of(granted) : new(granted.Grant) { IsOfBalance = false, IsOverdue = true, IsLocal = granted.IsLocal };
    }

    /// <summary>Returns the grant of an answer to where it came from, even if the key has another plan by now. Only a balance never refills.</summary>
    internal static ReturnOp Of(in LimiterDecision granted) => new(granted.Grant)
    {
        IsOfBalance = granted.ResetAfterTicks == 0 ? null : granted.ResetAfterTicks == Ticks.Never,
        IsLocal = granted.IsLocal,
    };

    /// <inheritdoc/>
    public ReturnResult Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        if (HasReceipt)
        {
            return new(bucket.ReturnOnce(Grant, ReceiptId, ReceiptTicks), bucket.Peek(0));
        }

        if (IsOverdue)
        {
            bucket.TakeBackOverdue(Grant);
            return new(true, bucket.Peek(0));
        }

        if (IsOfBalance == true && bucket.IsBalanceNew())
        {
            return new(false, bucket.Peek(0));
        }

        var isReturned = IsOfBalance is { } isOfBalance ? bucket.Return(Grant, isOfBalance) : bucket.Return(Grant);
        return new(isReturned, bucket.Peek(0));
    }

    /// <summary>A crash must not take the permits again. The end of a lease must also work while storage fails.</summary>
    public OpEffect EffectOf(ReturnResult result)
    {
        // A repeat waits for storage, too, because the write of the first message may have failed.
        if (HasReceipt && Grant.Permits > 0)
        {
            return OpEffect.SaveFirst;
        }

        return result.IsReturned && !IsOfLease ? OpEffect.SaveFirst : OpEffect.SaveLater;
    }

    /// <inheritdoc/>
    public long ReturnedBy(ReturnResult result) => result.IsReturned ? Grant.Permits : 0;
}
