using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Takes permits from a prepaid bucket, once for each id: all of them, or none if the balance and the rule's <c>debt</c> do not cover them. Credits
/// and debits of a bucket share their ids.
/// </summary>
/// <param name="Permits">1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="Id">Identifies the debit for 35 days: 1 to <see cref="Limits.MaxCreditIdLength"/> characters.</param>
public sealed record DebitOp(long Permits, string Id) : IBucketOp<CreditResult>
{
    /// <inheritdoc cref="CreditOp.Plan"/>
    public string? Plan { get; init; }

    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc cref="CreditOp.Call"/>
    internal long Call { get; init; }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public CreditResult Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Book(Permits, isDebit: true, Id, Call);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public OpEffect EffectOf(CreditResult result) =>
        result.Outcome is CreditOutcome.Added or CreditOutcome.Repeated ? OpEffect.SaveExactlyFirst : OpEffect.None;
}
