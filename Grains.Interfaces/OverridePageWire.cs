using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>A part of the cluster's overrides. An override is always in the same page, so a change concerns only one.</summary>
/// <param name="Number">The number of the page.</param>
/// <param name="Version">The version of the overrides that changed the page last.</param>
/// <param name="Overrides">All overrides in the page, in no order.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.OverridePageWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OverridePageWire([property: Id(0)] int Number, [property: Id(1)] long Version, [property: Id(2)] OverrideWire[] Overrides)
{
    /// <summary>The instants until which earlier overrides of this page may have left quotas in storage; null for none.</summary>
    [Id(3)]
    public Dictionary<string, long>? StoredUntil { get; init; }

    /// <summary>The earlier overrides of this page, the oldest first, which idle keys may not have followed yet; null for none.</summary>
    [Id(4)]
    public OverrideWire[]? Past { get; init; }
}
