namespace Throttle.Grains.Buckets;

/// <summary>The facts by which the <see cref="LeavePolicy"/> decides.</summary>
[Flags]
internal enum BucketTraits
{
    None = 0,

    /// <summary>A call, a load or a write is under way, or the bucket has not met its rule on this silo yet.</summary>
    Busy = 1 << 0,

    /// <summary>Callers or work wait in the bucket.</summary>
    Awaited = 1 << 1,

    /// <summary>The owner has a bucket.</summary>
    Loaded = 1 << 2,

    /// <summary>The bucket equals the one that a new owner would create, and has no record that its owner must delete later.</summary>
    Full = 1 << 3,

    /// <summary>It has too few permits to repeat its last request.</summary>
    Spent = 1 << 4,

    /// <summary>Its last caller has named a plan, which a new bucket would not know.</summary>
    Planned = 1 << 5,

    /// <summary>It has reservations or prefetched permits, which are neither stored nor packed.</summary>
    Reserved = 1 << 6,

    /// <summary>It has many ids, a pause or resting limits.</summary>
    WithLedger = 1 << 7,

    /// <summary>Other regions charge it.</summary>
    AcrossRegions = 1 << 8,

    /// <summary>It is kept in storage.</summary>
    Stored = 1 << 9,

    /// <summary>Its record covers all grants.</summary>
    Durable = 1 << 10,

    /// <summary>Its record is not exact.</summary>
    Unflushed = 1 << 11,

    /// <summary>Its record is only kept for a resting limit, and the present limit is in use.</summary>
    StoredForRest = 1 << 12,

    /// <summary>The next owner, or the deletion of the record, depends on a row.</summary>
    Marked = 1 << 13,

    /// <summary>Another bucket has taken its room.</summary>
    Roomless = 1 << 14,

    /// <summary>The key stays on this silo without an activation.</summary>
    InOpenShard = 1 << 15,

    /// <summary>The key is rare, so its owner expects one call.</summary>
    Brief = 1 << 16,

    /// <summary>The silo has nearly as many activations as may stay idle.</summary>
    Crowded = 1 << 17,

    /// <summary>It has so many that even spent quotas must leave.</summary>
    Overcrowded = 1 << 18,
}
