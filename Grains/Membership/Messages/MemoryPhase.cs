namespace Throttle.Grains.Membership;

/// <summary>The life of the buckets and queues that a silo keeps in memory.</summary>
[GenerateSerializer]
[Alias("throttle.MemoryPhase")]
internal enum MemoryPhase
{
    /// <summary>The silo answers, or hands over to other silos.</summary>
    Serving = 0,

    /// <summary>The silo has started, and a snapshot may still wait in storage. It takes part in no opening.</summary>
    Restoring = 1,

    /// <summary>The silo stops, has seen no active host, and writes its snapshot. It takes part in no opening.</summary>
    Storing = 2,
}
