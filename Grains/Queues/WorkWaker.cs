using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Grains.Rules;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// Resumes queues of work whose silo is gone. Only one silo of the cluster does this: the first host in the order of addresses. It does so at
/// its start, after a change of the rules or the members, and every few minutes in case it missed an event. A silo that had no room for a
/// queue does the same until all are awake. When a rule begins to deliver, every silo makes a round, because the index skips the rule's
/// queues on a silo that has not heard of it yet.
/// </summary>
internal sealed partial class WorkWaker(
    SiloContext context,
    ClusterRules rules,
    QueueMemory memory,
    SiloMemory siloMemory,
    SiloAgents agents,
    HostMembership membership,
    ILocalSiloDetails self,
    ILogger<WorkWaker> log,
    RuleFileGate file,
    QueueClaimWatch claim) : IDisposable
{
    // The pause is in real time, because it is about machines, not about rules.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestRead = TimeSpan.FromSeconds(30);

    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private readonly SemaphoreSlim _changed = new(0);
    private readonly ConcurrentDictionary<string, bool> _usedParts = [];
    private HashSet<string> _draining = [];

    public void Dispose()
    {
        _loops.Dispose();
        _changed.Dispose();
    }

    public void Start()
    {
        rules.Changed += OnRulesChanged;
        HasNewDrainingRule();
        memory.Slept += Notice;
        claim.TakenOver += Notice;
        _loops.Run("The watch for silos with queues", FollowAsync);
        _loops.Run("The waking of queues", WakeAsync);
        _changed.Release();
    }

    public async Task StopAsync()
    {
        rules.Changed -= OnRulesChanged;
        memory.Slept -= Notice;
        claim.TakenOver -= Notice;
        await _loops.StopAsync().ConfigureAwait(false);
    }

    private void OnRulesChanged(RuleSet set) => Notice();

    private void Notice()
    {
        // One pending signal is enough for any number of changes.
        if (!_loops.Stopping.IsCancellationRequested && _changed.CurrentCount == 0)
        {
            _changed.Release();
        }
    }

    private async Task FollowAsync()
    {
        // Orleans also publishes the members after each sign of life.
        (MembershipVersion Version, SiloAddress[] Hosts) seen = (default, []);
        await foreach (var members in membership.MembershipUpdates.WithCancellation(_loops.Stopping).ConfigureAwait(false))
        {
            if (members.Version != seen.Version || !agents.ActiveSilos.SequenceEqual(seen.Hosts))
            {
                seen = (members.Version, agents.ActiveSilos);
                Notice();
            }
        }
    }

    private async Task WakeAsync()
    {
        // Until then, a stopping silo may add to the records of the index, which its grains read only once.
        await siloMemory.Restored.WaitAsync(_loops.Stopping).ConfigureAwait(false);

        // The stored rules may name an old receiver.
        await file.WaitAsync(_loops.Stopping).ConfigureAwait(false);
        for (var areAwake = true; ;)
        {
            var hasNews = await PauseAsync(areAwake ? context.Options.WakeInterval : Pause).ConfigureAwait(false);
            await (memory.HasSleepers ? Task.Delay(QueueMemory.Round, context.RealTime, _loops.Stopping) : Task.CompletedTask).ConfigureAwait(false);
            var (hasSleepers, hasNewRule) = (memory.TakeSleepers(), HasNewDrainingRule());
            var isFirst = agents.ActiveSilos is [var first, ..] && first.Equals(self.SiloAddress);
            var mayHaveOrphans = !hasNews || !context.IsStorageAsNewAsHosts;
            var isOurs = hasSleepers || hasNewRule || !areAwake || (isFirst && mayHaveOrphans);
            areAwake = !isOurs
                || !rules.Current.Rules.Any(rule => rule.Limit is QueueSpec)
                || (await Task.WhenAll(WorkIndex.Keys.Select(WakeAsync)).ConfigureAwait(false)).All(isAwake => isAwake);
        }
    }

    /// <summary>Whether a rule delivers work that did not at the last call.</summary>
    private bool HasNewDrainingRule()
    {
        var before = _draining;
        _draining = [.. rules.Current.Rules.Where(WakePass.IsDraining).Select(rule => rule.Id)];
        return !_draining.IsSubsetOf(before);
    }

    /// <summary>Waits until something has changed, but not for longer than this.</summary>
    /// <returns>False if the time is over.</returns>
    private async Task<bool> PauseAsync(TimeSpan longest)
    {
        using var pause = new CancellationTokenSource(longest, context.RealTime);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_loops.Stopping, pause.Token);
        await _changed.WaitAsync(ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _loops.Stopping.ThrowIfCancellationRequested();
        return !pause.IsCancellationRequested;
    }

    /// <summary>Whether a partition has ever listed a queue. Any other needs no grain, whose placement Orleans would log.</summary>
    private async Task<bool> IsUsedAsync(string part)
    {
        if (_usedParts.ContainsKey(part))
        {
            return true;
        }

        var name = WorkIndex.RecordOf(part);
        var record = new RecordStore<WorkIndexRecord>(context.Storage, name.State, name.GrainId, static (_, _) => false);
        if (await record.ReadAsync().WaitAsync(LongestRead, context.RealTime, _loops.Stopping).ConfigureAwait(false) is null)
        {
            return false;
        }

        _usedParts[part] = true;
        return true;
    }

    private async Task<bool> WakeAsync(string part)
    {
        if (claim.IsElsewhere)
        {
            return false;
        }

        try
        {
            if (!await IsUsedAsync(part).ConfigureAwait(false))
            {
                return true;
            }

            return await context.Grains.GetGrain<IWorkIndexGrain>(part).WakeAsync().WaitAsync(_loops.Stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (!_loops.Stopping.IsCancellationRequested)
        {
            // The partition may have been on the lost silo; the next round tries again. A cancellation is such a failure, too: Orleans
            // throws one when an activation takes too long.
            LogUnreached(log, e, part);
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "Partition {Part} of the index of queues could not be reached")]
    private static partial void LogUnreached(ILogger log, Exception reason, string part);
}
