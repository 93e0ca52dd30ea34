using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>The maximum sizes of what regions exchange, all inclusive.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RegionLimits
{
    /// <summary>The length of a region's name. It has the characters <c>[a-z0-9-]</c>.</summary>
    public const int MaxRegionLength = 100;

    /// <summary>The number of other regions from which a node receives pages.</summary>
    public const int MaxRegions = 100;

    /// <summary>The number of buckets on a page.</summary>
    public const int MaxEntries = 1_000;

    /// <summary>The number of earlier runs of a region that are remembered, so that their late pages are refused.</summary>
    public const int MaxEnded = 16;

    /// <summary>Returns the fault of a region's name, or null.</summary>
    public static string? RegionFault(string? region) =>
        region is { Length: >= 1 and <= MaxRegionLength } && !region.AsSpan().ContainsAnyExcept("abcdefghijklmnopqrstuvwxyz0123456789-")
            ? null
            : $"the region is '{ShownText.Of(region)}'; use 1 to {MaxRegionLength} of the characters a-z, 0-9 and -";
}
