using Throttle.Core.Buckets;

namespace Throttle.Grains.Storage;

/// <summary>The owner of a bucket that is kept in storage.</summary>
internal interface IStoredBucket
{
    /// <summary>The bucket; null if the owner has none at the moment.</summary>
    Bucket? Bucket { get; }

    GrainId GrainId { get; }

    /// <summary>Whether the silo is sure of its place in the cluster, so that no other silo was given its buckets.</summary>
    bool IsInCluster { get; }

    /// <summary>The version of the rules that applies to the bucket.</summary>
    long BucketVersion { get; }

    /// <summary>The counts of other regions that the bucket includes; null for none.</summary>
    HeardCountWire[]? Heard { get; }

    /// <summary>Drops the bucket in memory, because somebody else has changed the record in storage.</summary>
    /// <param name="storage">The storage that found the change.</param>
    void Forget(BucketStorage storage);

    /// <summary>Ends the use of the bucket by direct callers, which rely on the record in storage.</summary>
    void TakeBack();

    /// <summary>Records that permits were given back outside a call of the grain.</summary>
    void Touch();

    /// <summary>Tells other regions of changes that can no longer be undone.</summary>
    void Count(IEnumerable<PendingChange> changes);
}
