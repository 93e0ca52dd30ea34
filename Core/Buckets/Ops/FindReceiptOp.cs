namespace Throttle.Core.Buckets.Ops;

/// <summary>Finds out whether a credit, a debit or a refund took effect. The result is null if it did not.</summary>
internal sealed record FindReceiptOp(string Id, bool IsOfRefund = false) : IBucketOp<Receipt?>
{
    public bool IsRepeatable => true;

    public Receipt? Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.FindReceipt(IsOfRefund ? RequestNote.ReceiptId("refund", Id) : CreditOp.ReceiptIdOf(Id))?.Effect;

    /// <summary>Either answer is only certain once storage agrees: a change can still be undone, and a failed write may have taken effect.</summary>
    public OpEffect EffectOf(Receipt? result) => OpEffect.SaveFirst;
}
