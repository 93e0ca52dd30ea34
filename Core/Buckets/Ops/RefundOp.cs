using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Gives permits back, to the request that it names or without a proof that they were taken. Its caller repeats it after a failure.
/// So it is stored exactly, or undone.
/// </summary>
/// <param name="Grant">The permits, and the instant at which they were granted.</param>
/// <param name="Id">The id of the receipt; empty for none.</param>
/// <param name="Call">See <see cref="RequestNote.Call"/>.</param>
internal sealed record RefundOp(Grant Grant, Guid Id, long Call) : IBucketOp<RefundResult>
{
    /// <summary>The <see cref="RequestNote.Id"/> of the request with the same id, if there is one; empty if the refund has no id.</summary>
    public Guid Request { get; init; }

    /// <summary>The <see cref="LimiterDecision.ResetAfterTicks"/> of the answer with the grant; null if the caller lacks it.</summary>
    public long? ResetAfterTicks { get; init; }

    /// <summary>The most permits to give back, if another rule returns the rest of the refund; otherwise null.</summary>
    public long? AtMost { get; init; }

    /// <inheritdoc cref="RefundPayer"/>
    public RefundPayer Payer { get; init; }

    /// <summary>Whether the caller has named the instant of the grant. It then tells two requests with the same id apart.</summary>
    public bool IsDated { get; init; }

    /// <summary>Whether the operation needs the longer packed form of format 4.</summary>
    public bool NamesPayer => Payer != RefundPayer.Present || IsDated || AtMost is not null;

    /// <summary>Whether the permits came from a balance, which alone never refills; null if that is not known.</summary>
    public bool? IsOfBalance => ResetAfterTicks is null or 0 ? null : ResetAfterTicks == Ticks.Never;

    /// <summary>Whether only the request keeps the refund from counting twice. It then does nothing unless that request is open.</summary>
    public bool NeedsRequest => Id == default && Request != default;

    public bool IsRepeatable => Id != default || Request != default;

    public RefundResult Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Refund(this);

    public OpEffect EffectOf(RefundResult result) => result.Outcome == OnceOutcome.OtherRequest ? OpEffect.None : OpEffect.SaveExactlyFirst;

    public long ReturnedBy(RefundResult result) => result.IsReturned ? result.Permits ?? Grant.Permits : 0;
}
