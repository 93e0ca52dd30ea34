namespace Throttle.Core.Buckets.Ops;

/// <summary>Charges the part of a settlement that another rule could not take, once, as far as the bucket has or may owe it.</summary>
/// <param name="Request">See <see cref="RequestNote.Id"/>.</param>
/// <param name="Hold">A part of the number of the hold. It tells two requests with the same id apart.</param>
/// <param name="Permits">The permits, 0 or more.</param>
/// <param name="KnownUntil">The instant until which to remember the charge, in ticks.</param>
internal sealed record ChargeExcessOp(Guid Request, long Hold, long Permits, long KnownUntil) : IBucketOp<SettleAnswer>
{
    public bool IsRepeatable => true;

    /// <summary>Returns the id under which the charge is kept. Under the request's own id, it would attract the repeats.</summary>
    public static Guid IdOf(Guid request) => RequestNote.ReceiptId("excess", $"{request:N}");

    public SettleAnswer Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.ChargeExcess(this);

    public OpEffect EffectOf(SettleAnswer result) => OpEffect.SaveFirst;

    public long ReturnedBy(SettleAnswer result) => result.Returned;
}
