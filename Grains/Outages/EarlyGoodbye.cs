using Throttle.Client;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Shards;
using Throttle.Grains.Snapshots;

namespace Throttle.Grains.Outages;

/// <summary>Lets a stopping silo give everything away and say goodbye while the membership table still lists it as active.</summary>
/// <remarks>
/// Orleans moves grains only after it has written the silo's status, and its grain directory then needs every host. So a stop
/// without the store or with a broken link would lose the queues in memory, and count as a crash.
/// </remarks>
internal sealed class EarlyGoodbye(
    SiloLife life,
    HostMembership hosts,
    PeerLinks links,
    FaultWatch faults,
    HandOver handOver,
    ShardHomes homes,
    ShardOpener opener,
    OwnedBuckets owned,
    QueueMemory queues,
    SiloMemory memory,
    SiloStop stop,
    IServerSteps? server = null,
    ContactClock? clock = null)
{
    private static readonly TimeSpan ForStatus = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ForQueues = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly TimeProvider _time = clock?.Time ?? TimeProvider.System;

    private bool IsListedAsActive => hosts.CurrentSnapshot.GetSiloStatus(handOver.Self) == SiloStatus.Active;

    /// <summary>Announces the stop, and says goodbye at once if a fault is known. Call it before Orleans writes the status.</summary>
    public async Task AnnounceAsync(CancellationToken cancellationToken)
    {
        await handOver.AnnounceAsync(cancellationToken).ConfigureAwait(false);
        if (faults.Fault is not null || links.Unreachable.Length > 0)
        {
            await SayAsync(cancellationToken).ConfigureAwait(false);
        }

        // The rest of Orleans' stop would wait for the store or the silent host, and a server has no other grains.
        if (server is not null && faults.Fault is not null)
        {
            GiveUpTableIfDone();
        }
    }

    /// <summary>Says goodbye if Orleans does not manage to write the status. Call it while Orleans tries.</summary>
    public async Task WatchStatusAsync(CancellationToken cancellationToken)
    {
        var began = _time.GetTimestamp();
        while (IsListedAsActive && !cancellationToken.IsCancellationRequested)
        {
            if (_time.GetElapsedTime(began) > Timeouts.OfStep(ForStatus, _time))
            {
                await SayAsync(cancellationToken).ConfigureAwait(false);
                GiveUpTableIfDone();
                return;
            }

            await Task.Delay(Pause, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>An application's own grains may still need a store that comes back, unless only this silo lacks it.</summary>
    private void GiveUpTableIfDone()
    {
        if (stop.HasEnded && IsListedAsActive && (server is not null || faults.Fault is not null))
        {
            life.GiveUpTable();
        }
    }

    private async Task SayAsync(CancellationToken cancellationToken)
    {
        if (stop.HasEnded || stop.HoldsShards || !memory.Restored.IsCompleted || homes.Successors.Length == 0)
        {
            return;
        }

        await life.EnterAsync(SiloPhase.Leaving).ConfigureAwait(false);
        opener.Stop();
        handOver.BeginEarly();
        await MoveQueuesAsync(cancellationToken).ConfigureAwait(false);
        await stop.StopAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The end of a stored or empty queue can wait for a silent host, and loses nothing if it is cut short.</summary>
    private async Task MoveQueuesAsync(CancellationToken cancellationToken)
    {
        var ended = owned.EvictQueuesAsync();
        do
        {
            await ended.WaitAsync(Timeouts.OfStep(ForQueues, _time), _time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!ended.IsCompleted
            && !cancellationToken.IsCancellationRequested
            && (queues.HasPinned || await handOver.CountStrandedAsync(cancellationToken).ConfigureAwait(false) > 0));
    }
}
