using System.ComponentModel;
using Throttle.Core.Regions;

namespace Throttle.Grains.Interfaces;

/// <summary>A <see cref="RegionPage"/> inside a cluster.</summary>
/// <param name="Sender">The peer's region, or the silo.</param>
/// <param name="Incarnation">Identifies the run of the sender.</param>
/// <param name="After">The version that the receiver already has.</param>
/// <param name="Through">The version that the receiver has after this page.</param>
/// <param name="IsLast">Whether there are no further changes.</param>
/// <param name="Entries">The changed counts, ordered by version.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.CountPageWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CountPageWire(
    [property: Id(0)] string Sender,
    [property: Id(1)] long Incarnation,
    [property: Id(2)] long After,
    [property: Id(3)] long Through,
    [property: Id(4)] bool IsLast,
    [property: Id(5)] CountWire[] Entries)
{
    /// <summary>Converts a page to its wire form.</summary>
    public static CountPageWire From(RegionPage page)
    {
        ArgumentNullException.ThrowIfNull(page);
        return new(
            page.Region, page.Incarnation, page.After, page.Through, page.IsLast, [.. page.Entries.Select(entry => CountWire.From(entry))]);
    }

    /// <summary>Converts the wire form back to a page.</summary>
    public RegionPage ToPage() => new(Sender, Incarnation, After, Through, IsLast, [.. Entries.Select(entry => entry.ToEntry())]);
}
