using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Regions;

/// <inheritdoc cref="IRegionGrain"/>
/// <remarks>
/// The grain stores nothing. The silos and the peers repeat everything to a new activation, buckets know which charges they have applied,
/// and peers recognize the counts by their numbers. Reentrant, because a report and a page need not wait for each other.
/// </remarks>
[Reentrant]
[KeepAlive]
[GrainType("throttle-region")]
internal sealed partial class RegionGrain(
    IGrainContext grainContext,
    SiloContext context,
    ClusterLosses losses,
    IGrainMover mover,
    IServiceProvider services,
    ILogger<RegionGrain> log)
    : IGrainBase, IRegionGrain, IErasableGrain, IGrainMigrationParticipant
{
    private const string MigrationKey = "throttle.region";
    private const int MaxSilos = 1_000;

    private readonly Dictionary<string, PeerLog> _peers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PeerLog> _silos = new(StringComparer.Ordinal);
    private readonly List<RegionEntry> _arrived = [];
    private RegionLog _log = null!;
    private ChargeQueue _charges = null!;
    private IAsyncDisposable? _exchange;
    private long _lossSeen;

    public IGrainContext GrainContext => grainContext;

    public async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var exchange = services.GetService<IPeerExchange>() ?? throw new InvalidOperationException(
            "This silo has no region, but another silo of the cluster has one; set the region, the peers and the peer token on every silo, or on none.");

        // The silo may receive calls for grains before it has fetched the rules.
        await context.Rules.Ready.WaitAsync(cancellationToken);
        _log = new(exchange.Region, context.Rules, context.Clock);
        foreach (var entry in _arrived)
        {
            _log.Merge(entry with { Start = 0 });
        }

        _lossSeen = losses.LatestLoss;
        _charges = new(context, _log, context.RealTime);
        _exchange = exchange.Start(_log);
        LogBegun(log, exchange.Region);
    }

    public async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        _charges?.Stop();
        if (_exchange is { } exchange)
        {
            _exchange = null;
            await exchange.DisposeAsync();
        }

        if (reason.ReasonCode == DeactivationReasonCode.ShuttingDown && context.HasOtherSilos)
        {
            mover.MoveAway(this);
        }
    }

    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        if (_log is not null)
        {
            var entries = new List<CountWire>();
            for (var page = _log.ReadPage(0); ; page = _log.ReadPage(page.Through))
            {
                entries.AddRange(page.Entries.Select(entry => CountWire.From(entry)));
                if (page.IsLast)
                {
                    break;
                }
            }

            dehydrationContext.TryAddValue(MigrationKey, entries.ToArray());
        }
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        if (rehydrationContext.TryGetValue<CountWire[]>(MigrationKey, out var entries))
        {
            _arrived.AddRange(entries.Select(entry => entry.ToEntry()));
        }
    }

    public ValueTask<long> ReportAsync(CountPageWire page, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(page);
        if (_silos.Count >= MaxSilos && !_silos.ContainsKey(page.Sender))
        {
            // Most of these silos are gone. The others repeat all their counts.
            _silos.Clear();
        }

        if (!_silos.TryGetValue(page.Sender, out var silo))
        {
            _silos[page.Sender] = silo = new(page.Incarnation);
        }

        silo.Hear(page.ToPage(), (entry, _) => _log.Merge(entry));
        return new(silo.Through);
    }

    public ValueTask<PeerReply> ReceiveAsync(CountPageWire page, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(page);
        if (_charges.IsFull)
        {
            return new(new PeerReply(0, 0, 0, $"The region '{_log.Region}' already has {ChargeQueue.MaxBuckets} buckets waiting for a charge; try again later.", IsPassing: true));
        }

        try
        {
            HeedLosses();
            var peer = PeerOf(page);
            var set = context.Rules.Current;
            var unused = 0;
            var news = peer.Hear(page.ToPage(), (entry, hasFollowed) =>
            {
                if (SharedRules.RateOf(set, entry.Rule) is null)
                {
                    unused++;
                    return;
                }

                _charges.Add(
                    entry.Rule, entry.Key, new(page.Sender, entry.Count, entry.Consumed, entry.Returned, entry.Outstanding, hasFollowed));
            });
            return new(new PeerReply(peer.Through, news, unused));
        }
        catch (RegionException e)
        {
            return new(new PeerReply(0, 0, 0, e.Message, e.IsPassing));
        }
    }

    public Task EraseAsync(string value, string? attribute, string[][]? formerKeys)
    {
        var customer = new CustomerKeys(context.Rules.Current, value, attribute, new(formerKeys));
        _log.Erase(customer.Has);
        _charges.Erase(customer.Has);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Has the peers repeat everything after a loss, because lost buckets have forgotten their charges. The other buckets ignore repeated
    /// charges.
    /// </summary>
    private void HeedLosses()
    {
        if (losses.LatestLoss is var loss && loss != _lossSeen)
        {
            _lossSeen = loss;
            _peers.Clear();
        }
    }

    private PeerLog PeerOf(CountPageWire page)
    {
        if (string.Equals(page.Sender, _log.Region, StringComparison.Ordinal))
        {
            throw RegionException.OwnRegion(_log.Region);
        }

        if (_peers.TryGetValue(page.Sender, out var peer))
        {
            return peer;
        }

        return _peers.Count < RegionLimits.MaxRegions
            ? _peers[page.Sender] = new(page.Incarnation)
            : throw RegionException.OneTooMany(page.Sender);
    }

    [LoggerMessage(1, LogLevel.Information, "This silo now exchanges the counts of the region {Region} with its peers")]
    private static partial void LogBegun(ILogger log, string region);
}
