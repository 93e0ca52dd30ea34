using Throttle.Core.Buckets;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Ownership;

/// <summary>A bucket between two owners: while it sleeps, moves to another silo, or waits for the next start.</summary>
/// <param name="Facts">All but the state.</param>
/// <param name="State">The <see cref="Bucket"/>, or the bytes of its state.</param>
internal readonly record struct BucketSnapshot(BucketFacts Facts, object State)
{
    public Bucket Unpack()
    {
        if (State is Bucket bucket)
        {
            return bucket;
        }

        bucket = Bucket.Restore(Facts.Limit, (byte[])State);
        if (Facts.Record is not { CoversGrants: true })
        {
            bucket.ReportStored(null);
        }

        return bucket;
    }

    /// <summary>Returns the form for another process; <see cref="SnapshotReader"/> reads it.</summary>
    /// <param name="fullAfterTicks">The time until the bucket is full again.</param>
    public MovedBucket ToWire(long fullAfterTicks) => State is Bucket bucket
        ? ToWire(fullAfterTicks, (bucket.Save(), bucket.Log.Save(), bucket.SaveBookings()))
        : ToWire(fullAfterTicks, BucketFormat.Unpack((byte[])State));

    private MovedBucket ToWire(long fullAfterTicks, (byte[] Saved, byte[]? Log, byte[]? Bookings) parts) => new()
    {
        Limit = BucketStorage.WireOf(Facts.Limit),
        State = parts.Saved,
        Use = parts.Log,
        Booked = parts.Bookings,
        Prefetched = (State as Bucket)?.SavePrefetched(),
        ResetAfterTicks = fullAfterTicks,
        RulesVersion = Facts.RulesVersion,
        OverridesAt = Facts.OverridesAt,
        Caller = Facts.Caller,
        IsPresumed = Facts.PresumedAt > 0,
        PresumedAt = Facts.PresumedAt,
        Heard = Facts.Heard,
        Own = Facts.Own,
        IsPersisted = Facts.Record is not null,
        IsStored = Facts.Record?.CoversGrants ?? true,
        Etag = Facts.Record?.Etag,
        HasRecord = Facts.Record?.Exists ?? false,
        Pages = Facts.Record?.Pages,
        Sequence = Facts.Record?.Sequence ?? 0,
        WrittenAt = Facts.Record?.WrittenAt ?? 0,
    };
}
