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

    /// <summary>Whether the index lists the queue as far as its present content needs that. No record is written before.</summary>
    bool IsListed { get; }

    /// <summary>Adds the queue to the index.</summary>
    Task ListAsync();

    /// <summary>Notes that the index may have lost the queue, because the store has lost writes.</summary>
    void DoubtListing();

    /// <summary>Drops the queue in memory, because somebody else has changed the record in storage.</summary>
    /// <param name="storage">The storage that found the change.</param>
    void Forget(WorkStorage storage);
}
