using System.Diagnostics;

namespace Throttle.Grains.Membership;

/// <summary>Knows whether this silo's memory has come from the store, and decides whether it goes there. Safe for concurrent use.</summary>
/// <remarks>
/// A silo begins to store only while it sees no active host. So a silo that has become active misses no snapshot if it waits until every other
/// host has either ended, or has seen it and does not store.
/// </remarks>
internal sealed class SiloMemory(SiloContext silo, SiloLife life, HostMembership hosts, ClusterLosses losses)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _restored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _queuesStoredUntil;

    /// <summary>The <see cref="SiloPhase"/>, as far as it concerns other silos.</summary>
    public MemoryPhase Phase => life.Phase switch
    {
        SiloPhase.Storing => MemoryPhase.Storing,
        _ when Restored.IsCompleted => MemoryPhase.Serving,
        _ => MemoryPhase.Restoring,
    };

    /// <summary>Completes when the buckets of the last stop are back in the memory of some host.</summary>
    public Task Restored => _restored.Task;

    /// <summary>Whether a new queue in memory must look for its records first. Later, the index has woken all that have some.</summary>
    public bool MayHaveStoredQueues => silo.Clock.Now < _queuesStoredUntil;

    /// <param name="queuesStoredUntil">See <see cref="LossReport.QueuesStoredUntil"/>.</param>
    public void BeginServing(long queuesStoredUntil)
    {
        lock (_gate)
        {
            Debug.Assert(Phase == MemoryPhase.Restoring, "A stop waits for the restore.");
            _queuesStoredUntil = queuesStoredUntil;
            _restored.SetResult();
        }
    }

    /// <summary>
    /// Decides for good that no other silo gets this one's memory, if none is active. Call it only after this silo has ceased to be.
    /// </summary>
    public bool TryBeginStoring()
    {
        lock (_gate)
        {
            if (!silo.HasOtherSilos)
            {
                life.Enter(SiloPhase.Storing);
            }

            return life.Phase == SiloPhase.Storing;
        }
    }

    /// <summary>Returns what a joining silo must know.</summary>
    public LossReport Report()
    {
        lock (_gate)
        {
            // The store may still show that a dead silo has stopped cleanly.
            var known = Restored.IsCompleted ? losses.Report() : new(null, []);
            var members = hosts.CurrentSnapshot.Version.Value;
            return known.WithShards() with { Phase = Phase, Members = members, QueuesStoredUntil = _queuesStoredUntil };
        }
    }
}
