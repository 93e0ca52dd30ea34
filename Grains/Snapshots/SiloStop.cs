using Microsoft.Extensions.Logging;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Shards;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Snapshots;

/// <summary>
/// Ends a stop: hands over the shards that are left, or stores them if no silo stays. Only then does the silo say goodbye.
/// </summary>
internal sealed partial class SiloStop(
    SiloContext silo,
    SiloMemory memory,
    SiloRestore restore,
    SnapshotStore store,
    LeftQueues queues,
    OwnedBuckets owned,
    ClusterLosses losses,
    HandOver handOver,
    Rebalancer rebalancer,
    HostMembership hosts,
    SiloAgents agents,
    PeerLinks links,
    ILocalSiloDetails self,
    ILogger<SiloStop> log,
    IStoreHealth? health = null)
{
    private const string OutOfTime = "it has run out of time (HostOptions.ShutdownTimeout, or --drain-timeout)";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    // As of the last moment as an active silo. A later death may be that of a silo that has stopped together with this one.
    private (SiloAddress[] Ended, long LatestLoss)? _known;

    /// <summary>Whether the stop has ended, and has lost nothing that it could have kept.</summary>
    public bool IsClean { get; private set; }

    /// <summary>The reason why it has not, as part of a sentence; null if its time ran out.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether the silo has given up its memory, cleanly or not.</summary>
    public bool HasEnded { get; private set; }

    public bool HoldsShards => owned.Shards.All.Any(shard => shard.IsHeld);

    /// <summary>Notes the silos that have ended. Call it while this one is still active.</summary>
    public void NoteEnds() => _known = KnownEnds();

    private (SiloAddress[] Ended, long LatestLoss) KnownEnds() =>
        memory.Restored.IsCompleted ? (losses.Report().Goodbyes, losses.LatestLoss) : ([], 0);

    /// <summary>Ends a silo that never became active, so that the next one does not take its row for a crash.</summary>
    public async Task GiveUpJoinAsync(CancellationToken cancellationToken)
    {
        if (silo.Options.IsAlone)
        {
            await StopAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        var telling = TellAsync(FindListeners(), cancellationToken);
        if (store.IsLasting)
        {
            await store.ChangeAsync(AddSelf, cancellationToken).ConfigureAwait(false);
        }

        await telling.ConfigureAwait(false);

        // A refused silo must not leave a record in a store that no silo has used.
        SnapshotRecord AddSelf(SnapshotRecord record) =>
            record.Ended is [] ? record : record.WithEnds([self.SiloAddress], latestLoss: 0, silo.Clock.Now);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        // An empty snapshot of a silo that runs alone would hide the crash of its predecessor.
        if (HasEnded || (silo.Options.IsAlone && !memory.Restored.IsCompleted))
        {
            return;
        }

        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            await KeepMemoryAsync(cancellationToken).ConfigureAwait(false);
            IsClean = true;
            await SayGoodbyeAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fault = cancellationToken.IsCancellationRequested ? null : ReasonOf(e);
            if (memory.Restored.IsCompleted || restore.HasLostSnapshot)
            {
                LogUnclean(log, Fault ?? FindReasonOfTimeout());
            }
        }
        finally
        {
            HasEnded = true;
            owned.Close();
        }

        static string ReasonOf(Exception e) => e is OperationCanceledException ? "the store does not answer" : e.Message.TrimEnd('.');
    }

    private string FindReasonOfTimeout()
    {
        if (hosts.CurrentSnapshot.GetSiloStatus(self.SiloAddress) == SiloStatus.Dead)
        {
            return "the cluster has declared this silo dead";
        }

        return health?.Problem is null ? OutOfTime : $"{OutOfTime}, because the store fails";
    }

    private async Task KeepMemoryAsync(CancellationToken cancellationToken)
    {
        var stranded = await handOver.EndAsync(cancellationToken).ConfigureAwait(false);
        if (restore.HasLostSnapshot)
        {
            throw new IOException("the silo has not restored the snapshot that it has taken");
        }

        // Each active silo either takes shards, or is about to stop, too.
        while (!memory.TryBeginStoring() && HoldsShards && owned.IsOpen)
        {
            await rebalancer.HandOverAsync(cancellationToken).ConfigureAwait(false);
            await Task.Delay(Pause, silo.RealTime, cancellationToken).ConfigureAwait(false);
        }

        owned.Close();
        if (memory.Phase == MemoryPhase.Storing)
        {
            await StoreAsync(isComplete: stranded <= 0, cancellationToken).ConfigureAwait(false);
        }
        else if (HoldsShards)
        {
            throw new IOException("the silo has no contact with its cluster");
        }

        if (stranded > 0)
        {
            throw new IOException($"no other silo has confirmed {stranded} of its queues");
        }
    }

    private async Task StoreAsync(bool isComplete, CancellationToken cancellationToken)
    {
        if (!store.IsLasting)
        {
            queues.ReportLost();
            return;
        }

        using var packed = new SnapshotBytes(owned.Spill);
        var rulesVersion = await PackedShards.PackAsync(owned, packed, cancellationToken).ConfigureAwait(false);
        var hasQueues = !queues.IsEmpty || memory.MayHaveStoredQueues;
        var entry = await store.WriteAsync(packed, rulesVersion, hasQueues, cancellationToken).ConfigureAwait(false);
        await queues.StoreAsync(cancellationToken).ConfigureAwait(false);
        await store.CommitAsync(entry, record => AddGoodbye(record, isComplete), cancellationToken).ConfigureAwait(false);
    }

    private SnapshotRecord AddGoodbye(SnapshotRecord record, bool isComplete)
    {
        var (ended, latestLoss) = _known ?? KnownEnds();
        var now = silo.Clock.Now;

        // This silo has served since those silos ended. Their snapshots are only still valid if the store has lost a write.
        var outdated = ended.Select(other => other.ToParsableString()).ToHashSet(StringComparer.Ordinal);
        return record.WithValidity(false, entry => outdated.Contains(entry.Silo))
            .WithEnds([.. ended, self.SiloAddress], isComplete ? latestLoss : now, now);
    }

    private async Task SayGoodbyeAsync(CancellationToken cancellationToken)
    {
        if (memory.Phase == MemoryPhase.Storing && !store.IsLasting)
        {
            return;
        }

        var told = FindListeners();
        await TellAsync(told, cancellationToken).ConfigureAwait(false);
        if (memory.Phase == MemoryPhase.Storing || silo.IsStorageAway)
        {
            return;
        }

        if (store.IsLasting)
        {
            // The others may stop before they can pass the goodbye on.
            await TryBrieflyAsync(WriteAsync).ConfigureAwait(false);
        }

        // A silo that this one has not heard of may have asked the others too early. One that joins after this read learns it from them.
        await TryBrieflyAsync(token => hosts.Refresh(default, token).AsTask()).ConfigureAwait(false);
        await TellAsync([.. FindListeners().Except(told)], cancellationToken).ConfigureAwait(false);

        Task WriteAsync(CancellationToken token) => store.ChangeAsync(record => AddGoodbye(record, isComplete: true), token);
    }

    private async Task TellAsync(SiloAddress[] listeners, CancellationToken cancellationToken)
    {
        SiloAddress[] reachable = [.. listeners.Except(links.Unreachable)];
        var told = await agents.TellGoodbyeAsync(self.SiloAddress, reachable, cancellationToken).ConfigureAwait(false);
        SiloAddress[] missed = [.. listeners.Except(told)];
        if (missed.Length > 0)
        {
            await agents.AskAsync(told, agent => agent.PassGoodbyeAsync(self.SiloAddress, missed), cancellationToken).ConfigureAwait(false);
        }
    }

    private SiloAddress[] FindListeners() =>
    [
        .. hosts.CurrentSnapshot.Members.Values
            .Where(member => member.Status is SiloStatus.Active or SiloStatus.Joining && !member.SiloAddress.Equals(self.SiloAddress))
            .Select(member => member.SiloAddress)
            .Order(),
    ];

    /// <summary>Runs a step that is not worth a long wait for the store, and ignores its failure.</summary>
    private async Task TryBrieflyAsync(Func<CancellationToken, Task> step)
    {
        using var patience = new CancellationTokenSource(SiloAgents.Patience, silo.RealTime);
        var running = step(patience.Token);
        running.Ignore();
        await running.WaitAsync(patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(1, LogLevel.Error, "The stop has not kept all buckets in memory, so it counts as a crash: {Reason}")]
    private static partial void LogUnclean(ILogger log, string reason);
}
