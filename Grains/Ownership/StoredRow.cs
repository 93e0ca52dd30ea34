namespace Throttle.Grains.Ownership;

/// <summary>
/// The row of a bucket whose exact state is in storage. It keeps a spent key from being shed, makes the next owner read the record whatever
/// its limit, and recalls a record that only the grain can delete.
/// </summary>
/// <param name="remaining">The permits that were left.</param>
/// <param name="endsAt">The instant at which the activation would have ended.</param>
/// <param name="needsGrain">Whether the grain must then delete the record.</param>
internal sealed class StoredRow(long remaining, long endsAt, bool needsGrain) : OwnedBucket
{
    public override bool IsAsleep => true;

    public override long LastRemaining => remaining;

    public override long WakeAt => needsGrain ? endsAt : base.WakeAt;

    /// <summary>Returns the row to keep after a read that has failed.</summary>
    public StoredRow Retried(long now) => new(remaining, Math.Max(endsAt, now + TimeSpan.TicksPerMinute), needsGrain);

    public override bool TryEnd(string bucketsId, string key, long now, bool isUrgent) => isUrgent || (now >= endsAt && !needsGrain);

    public override ShardItem ToItem(string owner, string key, long now) => new(owner, key, null, remaining, endsAt, needsGrain);
}
