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
        var bookings = bucket.Waiting?.Bookings;
        var charged = Slots.Count(slot => bookings?.Return(new(slot, 1)) != true);
        var reservations = bucket.Waiting?.Reservations;
        reservations?.Forget([.. Slots]);

        // Slots that have lapsed are no longer in the debt. It must still cover the reservations of callers, and the running interval before them.
        var reserved = reservations?.CountAfter(bucket.Now) is > 0 and var count ? count + 1 : 0;
        return bucket.TryCharge(-Math.Clamp(bucket.Limiter.MissingOf(bucket.State, bucket.Now) - reserved, 0, charged));
    }

    public OpEffect EffectOf(bool result) => OpEffect.SaveLater;
}
