using System.Diagnostics;

namespace Throttle.Grains.Membership;

/// <summary>Makes every transition of this silo's <see cref="MemoryPhase"/>. Safe for concurrent use.</summary>
/// <remarks>
/// A silo begins to store only while it sees no active host. So a silo that has become active misses no snapshot if it waits until every other
/// host has either ended, or has seen it and does not store.
/// </remarks>
internal sealed class SiloMemory(SiloContext silo, HostMembership hosts, ClusterLosses losses)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _restored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MemoryPhase _phase = MemoryPhase.Restoring;
    private long _queuesStoredUntil;

    public MemoryPhase Phase => _phase;

    /// <summary>Completes when the buckets of the last stop are back in the memory of some host.</summary>
    public Task Restored => _restored.Task;

    /// <summary>Whether a new queue in memory must look for its records first. Later, the index has woken all that have some.</summary>
    public bool MayHaveStoredQueues => silo.Clock.Now < _queuesStoredUntil;

    /// <param name="queuesStoredUntil">See <see cref="LossReport.QueuesStoredUntil"/>.</param>
    public void BeginServing(long queuesStoredUntil)
    {
        lock (_gate)
        {
            Debug.Assert(_phase == MemoryPhase.Restoring, "A stop waits for the restore.");
            _queuesStoredUntil = queuesStoredUntil;
            _phase = MemoryPhase.Serving;
        }

        _restored.SetResult();
    }

    /// <summary>
    /// Decides for good that no other silo gets this one's memory, if none is active. Call it only after this silo has ceased to be.
    /// </summary>
    public bool TryBeginStoring()
    {
        lock (_gate)
        {
            if (_phase != MemoryPhase.Storing && !silo.HasOtherSilos)
            {
                _phase = MemoryPhase.Storing;
            }

            return _phase == MemoryPhase.Storing;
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
            return known.WithShards() with { Phase = _phase, Members = members, QueuesStoredUntil = _queuesStoredUntil };
        }
    }
}
