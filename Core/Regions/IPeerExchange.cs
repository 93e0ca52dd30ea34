using System.ComponentModel;
using Throttle.Core.Usage;

namespace Throttle.Core.Regions;

/// <summary>Sends a region's counts to its peers, which are the other regions.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPeerExchange
{
    /// <summary>The name of this region.</summary>
    string Region { get; }

    /// <summary>The peers to which this process sends now; empty if another process of the region does.</summary>
    IReadOnlyList<PeerStatus> Peers { get; }

    /// <summary>
    /// Starts to send the content of a log to the peers. Disposing the result sends the last changes, if that is quick, and stops.
    /// </summary>
    IAsyncDisposable Start(IRegionLog log);
}
