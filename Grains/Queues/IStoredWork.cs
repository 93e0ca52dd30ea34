using Throttle.Core.Queues;

namespace Throttle.Grains.Queues;

/// <summary>The owner of a work queue that is kept in storage.</summary>
internal interface IStoredWork
{
    GrainId GrainId { get; }

    /// <summary>The queue; null if the owner has none at the moment.</summary>
    WorkQueue? Work { get; }

    /// <summary>Whether the owner's silo is certain that the cluster counts it as alive.</summary>
    bool IsInCluster { get; }

    /// <summary>Whether older dead letters may move to pages.</summary>
    bool MayPageLetters { get; }

    /// <summary>The queue's entries in the indexes; null if it needs none.</summary>
    WorkListing? Listing { get; }

    /// <summary>Drops the queue in memory, because somebody else has changed the record in storage.</summary>
    /// <param name="storage">The storage that found the change.</param>
    void Forget(WorkStorage storage);
}
