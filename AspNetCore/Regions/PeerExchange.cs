using Microsoft.Extensions.Logging;
using Throttle.Core.Regions;
using Throttle.Core.Usage;

namespace Throttle.AspNetCore.Regions;

/// <summary>Creates the exchanges with the peers.</summary>
internal sealed class PeerExchange(PeerSettings options, RegionMeter meter, ILoggerFactory logs) : IPeerExchange
{
    public string Region => options.Name;

    public IReadOnlyList<PeerStatus> Peers => meter.Peers;

    /// <summary>The latest exchange; null before the first one. Tests use it.</summary>
    internal RegionExchange? Exchange { get; private set; }

    public IAsyncDisposable Start(IRegionLog log)
    {
        Exchange = new RegionExchange(log, options, meter, logs);
        Exchange.Start();
        return new Running(Exchange);
    }

    private sealed class Running(RegionExchange exchange) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await exchange.StopAsync(CancellationToken.None).ConfigureAwait(false);
            exchange.Dispose();
        }
    }
}
