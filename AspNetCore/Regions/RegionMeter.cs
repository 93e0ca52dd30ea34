using System.Diagnostics.Metrics;
using Throttle.Core.Engine;
using Throttle.Core.Regions;
using Throttle.Core.Usage;

namespace Throttle.AspNetCore.Regions;

/// <summary>
/// Counts the exchange between regions, on the throttle's meter. By peer address: sent buckets, failures, and changes not yet sent. By
/// region: received buckets. Keys are never labels.
/// </summary>
internal sealed class RegionMeter : IDisposable
{
    private readonly Meter _meter;
    private readonly Counter<long> _sent;
    private readonly Counter<long> _failures;
    private readonly Counter<long> _received;
    private readonly Counter<long> _unused;
    private volatile IRegionLog? _log;
    private volatile IReadOnlyList<PeerLink> _links = [];

    public RegionMeter(object scope)
    {
        _meter = new(new MeterOptions(ThrottleInstruments.MeterName) { Scope = scope });
        _sent = _meter.CreateCounter<long>("throttle.regions.sent", "{bucket}", "Buckets reported to a peer.");
        _failures = _meter.CreateCounter<long>("throttle.regions.failures", "{exchange}", "Failed exchanges with a peer.");
        _received = _meter.CreateCounter<long>("throttle.regions.received", "{bucket}", "Changes of buckets received from a region.");
        _unused = _meter.CreateCounter<long>("throttle.regions.unused", "{bucket}", "Received changes that were not used, because this server has no shared rule or no room for the bucket.");
        _meter.CreateObservableGauge("throttle.regions.buckets", () => _log?.OwnCount ?? 0, "{bucket}", "Buckets whose grants are reported to peers.");
        _meter.CreateObservableGauge(
            "throttle.regions.behind",
            () => _links.Select(link => new Measurement<long>(link.Behind, Peer(link))),
            "{change}",
            "Changes that were not reported to a peer yet.");
    }

    /// <summary>The peers that are shown now.</summary>
    public IReadOnlyList<PeerStatus> Peers => [.. _links.Select(link => new PeerStatus(link.Name, link.Behind))];

    /// <summary>Shows how far each peer is behind a log, until the next call.</summary>
    public void Watch(IRegionLog log, IReadOnlyList<PeerLink> links) => (_log, _links) = (log, links);

    /// <summary>Stops showing these peers.</summary>
    public void Unwatch(IReadOnlyList<PeerLink> links)
    {
        if (ReferenceEquals(_links, links))
        {
            (_log, _links) = (null, []);
        }
    }

    public void CountSent(PeerLink link, int entries) => _sent.Add(entries, Peer(link));

    public void CountFailure(PeerLink link) => _failures.Add(1, Peer(link));

    public void CountReceived(string region, RegionReceipt receipt)
    {
        var tag = new KeyValuePair<string, object?>("region", region);
        _received.Add(receipt.New, tag);
        _unused.Add(receipt.Unused, tag);
    }

    public void Dispose() => _meter.Dispose();

    private static KeyValuePair<string, object?> Peer(PeerLink link) => new("peer", link.Name);
}
