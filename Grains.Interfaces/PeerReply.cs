using System.ComponentModel;
using Throttle.Core.Regions;

namespace Throttle.Grains.Interfaces;

/// <summary>The answer to a peer's page.</summary>
/// <param name="Through">The version up to which all pages of the peer were received.</param>
/// <param name="New">The number of new entries.</param>
/// <param name="Unused">The number of new entries for which there is no such rule with <c>across-regions</c>.</param>
/// <param name="Fault">The reason why the page was not accepted, or null.</param>
/// <param name="IsPassing">Whether the same page may be accepted later.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.PeerReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PeerReply(
    [property: Id(0)] long Through,
    [property: Id(1)] int New,
    [property: Id(2)] int Unused,
    [property: Id(3)] string? Fault = null,
    [property: Id(4)] bool IsPassing = false)
{
    /// <summary>Converts the reply to a receipt.</summary>
    /// <exception cref="RegionException">The page was not accepted.</exception>
    public RegionReceipt ToReceipt() =>
        Fault is null ? new(Through, New, Unused) : throw new RegionException(Fault) { IsPassing = IsPassing };
}
