using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Throttle.Core.Budgets;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Snapshots;

/// <summary>Continues with the snapshots of the last stop, if this silo is among the first of its cluster.</summary>
/// <remarks>
/// The rows go into the parcels of closed shards. From there, each opening takes them as it would from a silo that hands over.
/// </remarks>
internal sealed partial class SiloRestore(
    SiloContext silo,
    SiloMemory memory,
    SnapshotStore store,
    OwnedBuckets owned,
    ClusterLosses losses,
    HostMembership hosts,
    SiloAgents agents,
    IMembershipTable table,
    ILocalSiloDetails self,
    Serializer serializer,
    [FromKeyedServices(TimeProviderNames.Membership)] TimeProvider membershipTime,
    ILogger<SiloRestore> log)
{
    // A store that has answered for the rules, and still fails this often, must not keep the buckets in memory from answering.
    private const int MostFailures = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly TaskCompletionSource _heldUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private UnpackedSnapshots? _unpacked;
    private Task _restoring = Task.CompletedTask;
    private volatile bool _mayHaveClaimed;

    /// <summary>Whether the restore has failed after its claim. Read it after <see cref="WaitAsync"/>.</summary>
    public bool HasLostSnapshot => _mayHaveClaimed && !memory.Restored.IsCompleted;

    /// <summary>A silent host holds up the buckets until it is declared dead, but not the start of the application.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _restoring = RestoreAsync(cancellationToken);
        return Task.WhenAny(_restoring, _heldUp.Task).Unwrap();
    }

    public async Task WaitAsync(CancellationToken cancellationToken) =>
        await _restoring.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RestoreAsync(CancellationToken cancellationToken)
    {
        using var starting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, silo.Draining);
        var running = await FindRunningHostAsync(starting.Token).ConfigureAwait(false);
        var found = running is null && store.IsLasting ? await TakeAsync(starting.Token).ConfigureAwait(false) : new(new(), []);
        LearnLosses(found, isFirst: running is null);
        if (found.Whole is not [])
        {
            _unpacked!.MoveTo((number, page, packs) => owned.Shards[number].Restore(page, packs));
        }

        ReleaseUnpacked();
        if (silo.Options.IsAlone)
        {
            var latestLoss = losses.LatestLoss;
            foreach (var shard in owned.Shards.All)
            {
                shard.TryOpen(claim: null, latestLoss);
            }
        }

        memory.BeginServing(running?.QueuesStoredUntil ?? found.Record.QueuesStoredUntil);
        if (store.IsLasting)
        {
            silo.Loops.Run("The deletion of used snapshots", CleanUpAsync);
        }
    }

    /// <summary>Waits until a host is found that has restored already, or until no host can write a snapshot any more.</summary>
    /// <returns>The report of such a host, or null.</returns>
    private async Task<LossReport?> FindRunningHostAsync(CancellationToken cancellationToken)
    {
        var activeSince = hosts.CurrentSnapshot.Version.Value;
        while (true)
        {
            var others = hosts.CurrentSnapshot.Members.Values
                .Where(member => losses.MayHaveBuckets(member) && !member.SiloAddress.Equals(self.SiloAddress))
                .OrderBy(member => member.SiloAddress)
                .ToArray();
            var addresses = others.Select(member => member.SiloAddress);
            var reports = await agents.AskAsync<LossReport>(
                addresses, async agent => await agent.GetLossesAsync().ConfigureAwait(false), cancellationToken)
                .ConfigureAwait(false);
            var ofActive = reports.Where((_, i) => others[i].Status == SiloStatus.Active).ToList();
            var running = ofActive.Find(report => report?.Phase == MemoryPhase.Serving);
            if (running is not null)
            {
                losses.Learn(running);
                return running;
            }

            if (!Array.Exists(reports, report => report is null || report.Phase == MemoryPhase.Storing || report.Members < activeSince))
            {
                return null;
            }

            if (ofActive.Contains(null))
            {
                _heldUp.TrySetResult();
            }

            await Task.Delay(Pause, silo.RealTime, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<FoundSnapshots> TakeAsync(CancellationToken cancellationToken)
    {
        FoundSnapshots? read = null;
        for (var failures = 0; ; await Task.Delay(Pause, silo.RealTime, cancellationToken).ConfigureAwait(false))
        {
            try
            {
                read ??= await ReadAsync(cancellationToken).ConfigureAwait(false);

                // A stop must not come between the claim and its result.
                _mayHaveClaimed = read.Whole.Count > 0;
                var claimed = await store.ClaimAsync(read, CancellationToken.None).ConfigureAwait(false);
                _mayHaveClaimed = claimed.Whole.Count > 0;
                if (claimed is { Whole: [], Record.TakenBy: not null })
                {
                    // Openings must ask the silo that was faster.
                    var rows = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
                    await losses.CatchUpAsync(new(rows.Version.Version)).ConfigureAwait(false);
                }

                return claimed;
            }
            catch (OutOfMemoryException) when (read is null)
            {
                ReleaseUnpacked();
                throw new OrleansConfigurationException(
                    $"The buckets of the last stop do not fit into the heap limit of {MemoryBudget.Heap >> 20} MiB. They stay stored; "
                    + $"start this silo with room in its temporary folder '{Path.GetTempPath()}', or with more memory.");
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                failures++;
                if (failures >= MostFailures && (silo.Options.IsAlone || silo.Rules.Ready.IsCompleted))
                {
                    LogUnreadable(log, e);
                    return new(new() { LatestLoss = silo.Clock.Now }, []);
                }
            }
        }
    }

    private Task<FoundSnapshots> ReadAsync(CancellationToken cancellationToken)
    {
        ReleaseUnpacked();
        var unpacked = _unpacked = new(serializer, owned.Spill, silo.Options.MemoryBytes);
        return store.ReadAsync(owned.Spill, (entry, bytes) => unpacked.AddAsync(entry, bytes, silo.Clock.Now), cancellationToken);
    }

    private void ReleaseUnpacked()
    {
        _unpacked?.Release();
        _unpacked = null;
    }

    private void LearnLosses(FoundSnapshots found, bool isFirst)
    {
        var ended = found.Record.Ended.Select(SiloAddress.FromParsableString);
        foreach (var other in ended.Where(other => !other.Equals(self.SiloAddress)))
        {
            losses.HearGoodbye(other);
        }

        if (found.Record.LatestLoss > 0)
        {
            losses.Learn(new TimeSpan(silo.Clock.Now - found.Record.LatestLoss));
        }

        var hasCrashed = losses.EndDoubts();
        if (found.Whole is [] && silo.Options.LastEnd is { } end)
        {
            losses.Learn(membershipTime.GetUtcNow() - end);
            hasCrashed = true;
        }

        if (found.Damaged > 0)
        {
            LogUnreadable(log, null);
        }
        else if (hasCrashed && isFirst)
        {
            LogNoSnapshot(log);
        }
    }

    /// <summary>
    /// First names the dead silos in the record. One that was only cut off can then no longer leave an outdated snapshot.
    /// </summary>
    private async Task CleanUpAsync()
    {
        var ended = losses.Report().Goodbyes;
        await store.ChangeAsync(NameEnded, silo.Draining).ConfigureAwait(false);
        await store.DeleteAllAsync(CancellationToken.None).ConfigureAwait(false);

        SnapshotRecord NameEnded(SnapshotRecord record)
        {
            var named = record.WithEnds(ended, losses.LatestLoss, silo.Clock.Now);
            return named.Ended.SequenceEqual(record.Ended) ? record : named;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "A silo has ended without storing its buckets in memory. They start full again, or are presumed used if their limit fails closed")]
    private static partial void LogNoSnapshot(ILogger log);

    [LoggerMessage(2, LogLevel.Error, "The snapshot of the last stop is damaged or cannot be read, so that stop counts as a crash")]
    private static partial void LogUnreadable(ILogger log, Exception? reason);
}
