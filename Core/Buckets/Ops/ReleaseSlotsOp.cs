namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Returns the delivery slots that a work queue has taken under another drain. A change of the numbers keeps the debt of a bucket, but not the
/// instants, so <see cref="ReturnOp"/> would not recognize the slots.
/// </summary>
/// <param name="Slots">The instants that the bucket has granted.</param>
internal sealed record ReleaseSlotsOp(IReadOnlyCollection<long> Slots) : IBucketOp<bool>
{
    public bool IsRepeatable => false;

    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        bucket.Waiting?.Reservations?.Forget([.. Slots]);
        return bucket.TryCharge(-Slots.Count);
    }

    public OpEffect EffectOf(bool result) => OpEffect.SaveLater;
}
