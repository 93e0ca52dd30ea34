using Throttle.Core.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Grains.Storage;

/// <summary>A bucket, as its <see cref="BucketStorage"/> sees it.</summary>
internal interface IStoredBucket
{
    /// <summary>The bucket; null if there is none at the moment.</summary>
    Bucket? Bucket { get; }

    /// <summary>The version of the rules that last applied to the bucket.</summary>
    long BucketVersion { get; }

    /// <inheritdoc cref="Followed.OverridesAt"/>
    long OverridesAt { get; }

    /// <inheritdoc cref="BucketRecord.Plan"/>
    string? Plan { get; }

    /// <summary>The counts of other regions that the bucket includes; null for none.</summary>
    HeardCountWire[]? Heard { get; }

    /// <summary>Whether the silo is sure of its place in the cluster, so that no other silo was given its buckets.</summary>
    bool IsInCluster { get; }

    /// <summary>Whether a sweep deletes the records that have ended.</summary>
    bool IsStoreSwept { get; }

    /// <summary>Whether the owner leaves after this call, so that reserved permits would only cost a second write.</summary>
    bool IsBrief { get; }

    /// <summary>Whether the calling thread holds the lock of direct calls.</summary>
    bool IsInTurn { get; }

    /// <summary>Whether a silo that was declared dead may have written the record after an instant.</summary>
    bool MayHaveSecondOwnerAfter(long instant);

    /// <summary>Called after each write, before its callers continue and before the next one begins.</summary>
    /// <param name="changes">The changes that are now stored, or that have failed, the oldest first.</param>
    /// <param name="error">The reason for a failure, or null.</param>
    void OnWriteEnded(List<PendingChange> changes, Failure? error);

    /// <summary>Called when another activation has written the record.</summary>
    void OnConflict();
}
