using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>This node does not accept a page; nothing has changed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegionException(string message) : Exception(message)
{
    /// <summary>Whether the same page may be accepted later. Otherwise, the nodes are not configured for each other.</summary>
    public bool IsPassing { get; init; }

    public static RegionException OwnRegion(string region) => new(
        $"Both nodes go by the region '{region}', or a node is its own peer; give each a name of its own, and only others as peers.");

    public static RegionException OneTooMany(string region) => new(
        $"The region '{ShownText.Of(region)}' is one too many: this node listens to at most {RegionLimits.MaxRegions}.");
}
