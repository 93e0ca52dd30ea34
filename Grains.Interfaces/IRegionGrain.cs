using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// Represents the cluster as one region among others. There is one such grain, with the key <see cref="Key"/>. It collects the grants of
/// all silos, sends them to the peers, and charges the owners of buckets for the grants of the peers. Decisions never wait for it.
/// </summary>
[Alias("throttle.IRegionGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRegionGrain : IGrainWithStringKey
{
    /// <summary>The key of the only grain.</summary>
    const string Key = "region";

    /// <summary>Receives the counts of a silo. Lost, late and repeated pages do no harm in the end.</summary>
    /// <param name="page">The page.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The page may still be accepted.</param>
    /// <returns>The version up to which all pages of the silo were received. The silo continues from there.</returns>
    [Alias("Report")]
    ValueTask<long> ReportAsync(CountPageWire page, CancellationToken cancellationToken = default);

    /// <summary>Receives the counts of a peer. The buckets are charged soon afterwards.</summary>
    /// <param name="page">The page.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The page may still be accepted.</param>
    [Alias("Receive")]
    ValueTask<PeerReply> ReceiveAsync(CountPageWire page, CancellationToken cancellationToken = default);
}
