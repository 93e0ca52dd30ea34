using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The proof that a credit, a debit, a refund or a reset took effect, so that a repeat changes nothing.</summary>
/// <param name="Id">See <see cref="RequestNote.ReceiptId"/>.</param>
/// <param name="EndsAt">The instant at which it is forgotten, in ticks.</param>
/// <param name="Kind">The kind of the change.</param>
/// <param name="Amount">The permits, negative for a debit. For a reset it is 1 if the bucket was used, and otherwise 0.</param>
/// <param name="Call">The call that made the change; 0 if it had no number. See <see cref="RequestNote.Call"/>.</param>
/// <param name="Effect">The instant of the change, and the permits before and after it.</param>
internal sealed record ReceiptEntry(Guid Id, long EndsAt, ReceiptKind Kind, long Amount, long Call, Receipt Effect) : LedgerEntry(Id, EndsAt)
{
    /// <summary>Whether this is a refund that gave nothing back.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>The instant of the grant that a refund has named, in ticks; 0 for none.</summary>
    public long GrantedAt { get; init; }

    /// <summary>Whether a <see cref="Ops.ReturnOp"/> left this receipt. It is stored as a brief refund without a call.</summary>
    public bool IsOfReturn => Kind == ReceiptKind.Refund && Call == 0 && EndsAt - Effect.At < Ticks.PerDay;

    /// <summary>Whether a grant at this instant is too late to be the one that was refunded.</summary>
    public bool Precedes(long grantedAt) => grantedAt > Math.Max(Effect.At, GrantedAt);

    /// <summary>Whether this very call made the change. Its message has then only arrived twice.</summary>
    public bool IsOf(long call) => call != 0 && Call == call;
}
