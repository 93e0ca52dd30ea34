using Microsoft.Extensions.Logging;
using Throttle.Core.Regions;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Regions;

/// <summary>
/// Exchanges counts with all peers while the node runs. Each peer has its own link, so a peer that is down does not delay the others.
/// </summary>
internal sealed class RegionExchange : IDisposable
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(2);

    private readonly IRegionLog _own;
    private readonly RegionMeter _meter;
    private readonly PeerSettings _options;
    private readonly PeerLink[] _links;
    private readonly ITimer _sweeping;
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public RegionExchange(IRegionLog own, PeerSettings options, RegionMeter meter, ILoggerFactory logs)
    {
        var log = logs.CreateLogger("Throttle.Regions");
        (_own, _meter, _options) = (own, meter, options);
        _links = [.. options.Endpoints.Select(endpoint => new PeerLink(endpoint, own, meter, options, log))];
        _sweeping = options.Time.CreateTimer(_ => own.Sweep(), null, SweepInterval, SweepInterval);
        meter.Watch(own, _links);
    }

    /// <summary>Starts the exchanges with all peers.</summary>
    public void Start()
    {
        if (_options.IsAutomatic)
        {
            _own.Changed = () => Array.ForEach(_links, link => link.Wake());
            _running = Task.WhenAll(_links.Select(link => Task.Run(() => link.RunAsync(_stopping.Token), CancellationToken.None)));
        }
    }

    /// <summary>Reports all changes to all peers once.</summary>
    /// <returns>Whether all peers now know everything.</returns>
    public async Task<bool> ExchangeAsync(CancellationToken cancellationToken = default) =>
        Array.TrueForAll(await Task.WhenAll(_links.Select(link => link.ExchangeAsync(cancellationToken))).ConfigureAwait(false), isDone => isDone);

    /// <summary>Stops after the last request, and reports that request's permits if the peers answer quickly.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        _own.Changed = null;
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        if (_options.IsAutomatic)
        {
            // The limit is in real time, because the end of the process waits for this.
            using var ending = new CancellationTokenSource(Timeouts.OfStep(Farewell, _options.Time), _options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ending.Token, cancellationToken);
            await ExchangeAsync(either.Token).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _meter.Unwatch(_links);
        _sweeping.Dispose();
        Array.ForEach(_links, link => link.Dispose());
        _stopping.Dispose();
    }
}
