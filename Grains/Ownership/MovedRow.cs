using Throttle.Grains.Storage;

namespace Throttle.Grains.Ownership;

/// <summary>The row of a bucket that has come from another silo, or whose owner had to end. The next owner continues with its state.</summary>
/// <param name="bucket">The state.</param>
/// <param name="remaining">The permits that were left.</param>
/// <param name="endsAt">The instant from which the row is not needed, or must be woken.</param>
/// <param name="needsGrain">Whether it must then be woken, to store it, to report to other regions, or to delete its record.</param>
internal sealed class MovedRow(MovedBucket bucket, long remaining, long endsAt, bool needsGrain) : OwnedBucket
{
    public MovedBucket Bucket => bucket;

    public override bool IsAsleep => true;

    public override long LastRemaining => remaining;

    public override long WakeAt => needsGrain ? endsAt : base.WakeAt;

    public override int StateBytes => bucket.Size;

    public override bool TryEnd(long now, bool isUrgent) =>
        (!needsGrain && now - endsAt >= (isUrgent ? 0 : CollectionAge)) || (isUrgent && bucket.IsReplaceable);

    public override ShardItem ToItem(string owner, string key, long now) => new(owner, key, bucket, remaining, endsAt, needsGrain);
}
