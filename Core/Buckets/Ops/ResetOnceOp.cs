namespace Throttle.Core.Buckets.Ops;

/// <summary>Resets a bucket like <see cref="ResetOp"/>, once for each id.</summary>
internal sealed record ResetOnceOp(string Id) : IBucketOp<(bool WasUsed, bool IsRepeated)>
{
    /// <inheritdoc cref="CreditOp.Call"/>
    public long Call { get; init; }

    public bool IsRepeatable => true;

    public Guid ReceiptId => RequestNote.ReceiptId("reset", Id);

    public (bool WasUsed, bool IsRepeated) Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.ResetOnce(ReceiptId, Call);

    public OpEffect EffectOf((bool WasUsed, bool IsRepeated) result) => OpEffect.SaveExactlyFirst;
}
