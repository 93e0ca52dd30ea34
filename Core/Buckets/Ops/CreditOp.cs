using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Adds permits to a prepaid bucket, once for each id. The bucket remembers an id for 35 days, and its latest 64 for ever.</summary>
/// <param name="Permits">1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="Id">Identifies the credit: 1 to <see cref="Limits.MaxCreditIdLength"/> characters.</param>
public sealed record CreditOp(long Permits, string Id) : IBucketOp<CreditResult>
{
    /// <summary>
    /// The plan of the key, if its rule has plans. With null, the key keeps its plan; if that has no balance, the rule's first prepaid plan counts.
    /// </summary>
    public string? Plan { get; init; }

    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <summary>The number of the call, so that a message that is sent again does not count as a repetition by the caller; 0 for none.</summary>
    internal long Call { get; init; }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public CreditResult Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Book(Permits, isDebit: false, Id, Call);

    /// <summary>A repeated credit must be stored, too, because the first write may have failed.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public OpEffect EffectOf(CreditResult result) =>
        result.Outcome is CreditOutcome.Added or CreditOutcome.Repeated ? OpEffect.SaveExactlyFirst : OpEffect.None;

    internal static Guid ReceiptIdOf(string id) => RequestNote.ReceiptId("credit", id);
}
