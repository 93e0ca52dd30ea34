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
    public MovedBucket ToWire(long fullAfterTicks) => new()
    {
        Limit = BucketStorage.WireOf(Facts.Limit),
        State = State is byte[] packed ? BucketFormat.WithoutLog(packed) : ((Bucket)State).Save(),
        Use = State is byte[] bytes ? BucketFormat.LogOf(bytes) : ((Bucket)State).Log.Save(),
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
