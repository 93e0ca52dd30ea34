using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Throttle.Core.Regions;

/// <summary>The buckets of one node that changed between two versions, ordered by version.</summary>
/// <param name="Region">The name of the node.</param>
/// <param name="Incarnation">Identifies the run of the node. Different runs have different versions.</param>
/// <param name="After">The version that the receiver already has.</param>
/// <param name="Through">The version that the receiver has after this page, at least <paramref name="After"/>.</param>
/// <param name="IsLast">Whether there are no further changes.</param>
/// <param name="Entries">The buckets, with increasing versions above <paramref name="After"/> and up to <paramref name="Through"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RegionPage(
    string Region, long Incarnation, long After, long Through, [property: JsonPropertyName("last")] bool IsLast, IReadOnlyList<RegionEntry> Entries);
