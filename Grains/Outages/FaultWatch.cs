using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Shards;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Outages;

/// <summary>Finds a lasting fault of this silo that other hosts do not have. A server then stops; an application is unhealthy.</summary>
/// <remarks>It acts only on evidence that another host does better, so an outage for all ends no silo.</remarks>
internal sealed partial class FaultWatch(
    SiloContext silo,
    SiloLife life,
    PeerLinks links,
    HostMembership hosts,
    StoreComparison comparison,
    ShardHomes homes,
    ShardDirectory directory,
    Rebalancer rebalancer,
    RuleDetour detour,
    OwnerCircuits circuits,
    IStorageProbe probe,
    ILocalSiloDetails self,
    IOptions<ClusterMembershipOptions> options,
    ILogger<FaultWatch> log,
    IStoreHealth? store = null,
    IServerSteps? server = null,
    ContactClock? clock = null) : IDisposable
{
    // Ten rounds are the detection time.
    private const int StoreRounds = 6;
    private const int LinkRounds = 5;

    // One silo can reconnect much later than another.
    private const int StoreRoundsAfterOutage = 10;

    // The other end of the link has had its turn: it runs an older release, or has not noticed the fault.
    private const int MostLinkRounds = 2 * LinkRounds;

    private readonly TimeProvider _time = clock?.Time ?? TimeProvider.System;
    private readonly TimeSpan _round = Timeouts.OfStep(options.Value.ProbeTimeout, clock?.Time);
    private readonly BackgroundLoops _loops = new(clock?.Time ?? TimeProvider.System, log, life.Draining);
    private readonly TaskCompletionSource<SiloFault> _unhealthy = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasStoreFailed;
    private int _storeRoundsLeft = StoreRounds;
    private int _linkRounds;

    /// <summary>The fault; null if there is none. A server keeps it until it has ended.</summary>
    public SiloFault? Fault { get; private set; }

    /// <summary>Completes with the first fault of an application's silo. That of a server never does.</summary>
    public Task<SiloFault> Unhealthy => _unhealthy.Task;

    /// <summary>An application's own provider is probed only by its health check.</summary>
    private bool IsStoreInDoubt => _hasStoreFailed || probe.IsInDoubt || (store is null ? server is not null : store.Problem is not null);

    /// <summary>Keeps a server from joining that would have to leave again.</summary>
    /// <exception cref="OrleansConfigurationException">The store has worked only for others for the whole time of a join.</exception>
    public async Task AwaitStoreAsync(CancellationToken cancellationToken)
    {
        if (server is null || silo.IsStorageInMemory || !silo.HasOtherSilos)
        {
            return;
        }

        var began = _time.GetTimestamp();
        while (!await comparison.WorksAsync(_round, cancellationToken).ConfigureAwait(false)
            && await comparison.WorksElsewhereAsync(_round, cancellationToken).ConfigureAwait(false))
        {
            if (_time.GetElapsedTime(began) > options.Value.MaxJoinAttemptTime)
            {
                throw new OrleansConfigurationException(SiloFault.OfStore.Sentence);
            }

            await Task.Delay(_round, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Start() => _loops.Run("The watch for partial failures", WatchAsync);

    public void Dispose() => _loops.Dispose();

    /// <summary>Spares callers the time-out that would otherwise show that a host is away.</summary>
    public void OpenCircuits()
    {
        foreach (var host in links.Doubted.Concat(hosts.Departed))
        {
            circuits.Suspect(host.GetConsistentHashCode());
        }
    }

    /// <summary>Runs one round. Calls must not overlap.</summary>
    public async Task LookAsync()
    {
        links.BeginRound();
        OpenCircuits();
        detour.Look();
        if (links.Doubted is { Length: > 0 } silent)
        {
            directory.BlameAsync(silent).Ignore();
        }

        // A silo with storage in memory would take its part of the records with it.
        var isLeaving = life.Phase != SiloPhase.Active || (server is not null && Fault is not null);
        if (isLeaving || silo.IsStorageInMemory)
        {
            return;
        }

        var ofStore = await FindStoreFaultAsync().ConfigureAwait(false);
        var ofLinks = await FindLinkFaultAsync().ConfigureAwait(false);
        Report(ofStore ?? ofLinks);
    }

    private async Task WatchAsync()
    {
        using var timer = new PeriodicTimer(_round, _time);
        while (await timer.WaitForNextTickAsync(_loops.Stopping).ConfigureAwait(false))
        {
            await LookAsync().ConfigureAwait(false);
        }
    }

    private async Task<SiloFault?> FindStoreFaultAsync()
    {
        if (!IsStoreInDoubt || !silo.HasOtherSilos)
        {
            _storeRoundsLeft = StoreRounds;
            return null;
        }

        var here = comparison.WorksAsync(_round, _loops.Stopping);
        var worksElsewhere = await comparison.WorksElsewhereAsync(_round, _loops.Stopping).ConfigureAwait(false);
        _hasStoreFailed = !await here.ConfigureAwait(false);
        _storeRoundsLeft = (_hasStoreFailed, worksElsewhere) switch
        {
            (false, _) => StoreRounds,
            (true, false) => StoreRoundsAfterOutage,
            (true, true) => _storeRoundsLeft - 1,
        };
        return _storeRoundsLeft <= 0 ? SiloFault.OfStore : null;
    }

    private async Task<SiloFault?> FindLinkFaultAsync()
    {
        var answers = links.Answers;
        var witnesses = homes.Staying.Select(answers.GetValueOrDefault).OfType<SiloDetailsWire>();
        var broken = new BrokenLinks(self.SiloAddress, links.Unreachable, [.. witnesses]);
        _linkRounds = broken.Ends.Length > 0 ? _linkRounds + 1 : 0;
        if (_linkRounds < (broken.IsWorstEnd ? LinkRounds : MostLinkRounds))
        {
            return null;
        }

        // A witness without the store does no better.
        var mayLeave = await comparison.WorksElsewhereAsync(_round, _loops.Stopping).ConfigureAwait(false);
        return mayLeave ? SiloFault.OfLinks : null;
    }

    private void Report(SiloFault? fault)
    {
        var before = Fault;
        Fault = fault;
        silo.IsStorageAway = fault == SiloFault.OfStore;
        if (fault == before)
        {
            return;
        }

        if (fault is null)
        {
            LogHealed(log);
            return;
        }

        var outcome = server is null
            ? "Its health check fails. Stop it, so that the others take over"
            : "It hands its buckets over and stops";
        var cause = fault.Reason == FailureReason.Storage ? store?.Problem : $"It cannot reach {string.Join(", ", links.Unreachable)}.";
        LogFault(log, $"{fault.Sentence} {cause}".TrimEnd(), outcome);
        if (server is null)
        {
            _unhealthy.TrySetResult(fault);
            return;
        }

        // The shards need not wait for the drain of the requests.
        rebalancer.HandOverAsync(life.Draining).Ignore();
        server.Stop();
    }

    [LoggerMessage(1, LogLevel.Error, "{Fault} {Outcome}")]
    private static partial void LogFault(ILogger log, string fault, string outcome);

    [LoggerMessage(2, LogLevel.Warning, "This silo no longer does worse than the others")]
    private static partial void LogHealed(ILogger log);
}
