using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Throttle.Client;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Queues;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Snapshots;

/// <summary>
/// Ends a stop: hands over the shards that are left, or stores them if no silo stays. Only then does the silo say goodbye.
/// </summary>
internal sealed partial class SiloStop(
    SiloContext silo,
    SiloMemory memory,
    SnapshotStore store,
    LeftQueues queues,
    OwnedBuckets owned,
    ClusterLosses losses,
    HandOver handOver,
    Rebalancer rebalancer,
    HostMembership hosts,
    SiloAgents agents,
    ILocalSiloDetails self,
    Serializer serializer,
    ILogger<SiloStop> log)
{
    private const string OutOfTime = "it has run out of time (HostOptions.ShutdownTimeout, or --drain-timeout), "
        + "or the host was disposed without a stop, as after a failed start";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPutBack = TimeSpan.FromSeconds(30);

    private bool _hasStarted;

    // As of the last moment as an active silo. A later death may be that of a silo that has stopped together with this one.
    private (SiloAddress[] Ended, long LatestLoss)? _known;

    /// <summary>Whether the stop has ended, and has lost nothing that it could have kept.</summary>
    public bool IsClean { get; private set; }

    /// <summary>The reason why it has not, as part of a sentence; null if its time ran out.</summary>
    public string? Fault { get; private set; }

    private bool HoldsShards => owned.Shards.All.Any(shard => shard.IsHeld);

    public void NoteStart() => _hasStarted = true;

    /// <summary>Notes the silos that have ended. Call it while this one is still active.</summary>
    public void NoteEnds() => _known = KnownEnds();

    private (SiloAddress[] Ended, long LatestLoss) KnownEnds() =>
        memory.Restored.IsCompleted ? (losses.Report().Goodbyes, losses.LatestLoss) : ([], 0);

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        // A failed start gets no time for its stop, but it must not use up the snapshot that it has taken.
        var putsBack = !_hasStarted && memory.Restored.IsCompleted && memory.TryBeginStoring();
        using var ownTime = new CancellationTokenSource(Timeouts.OfStep(LongestPutBack), silo.RealTime);
        var token = putsBack ? ownTime.Token : cancellationToken;
        try
        {
            token.ThrowIfCancellationRequested();
            await KeepMemoryAsync(token).ConfigureAwait(false);
            IsClean = true;
            await SayGoodbyeAsync(token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fault = token.IsCancellationRequested ? null : ReasonOf(e);
            if (_hasStarted)
            {
                LogUnclean(log, Fault ?? OutOfTime);
            }
        }
        finally
        {
            owned.Close();
        }

        static string ReasonOf(Exception e) => e is OperationCanceledException ? "the store does not answer" : e.Message.TrimEnd('.');
    }

    private async Task KeepMemoryAsync(CancellationToken cancellationToken)
    {
        var stranded = await handOver.EndAsync(cancellationToken).ConfigureAwait(false);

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

        var packed = await PackedShards.PackAsync(owned, serializer, cancellationToken).ConfigureAwait(false);
        var entry = await store.WriteAsync(packed, !queues.IsEmpty || memory.MayHaveStoredQueues, cancellationToken).ConfigureAwait(false);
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
        await agents.AskAsync(told, TellAsync, cancellationToken).ConfigureAwait(false);
        if (memory.Phase == MemoryPhase.Storing)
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
        await agents.AskAsync(FindListeners().Except(told), TellAsync, cancellationToken).ConfigureAwait(false);

        Task WriteAsync(CancellationToken token) => store.ChangeAsync(record => AddGoodbye(record, isComplete: true), token);

        async Task<bool> TellAsync(ISiloAgent agent)
        {
            await agent.GoodbyeAsync(self.SiloAddress).ConfigureAwait(false);
            return true;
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
