using System.ComponentModel;

namespace Throttle.Grains.Usage;

/// <summary>One node's count in storage.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Incarnation">The instant at which the node's count began, in ticks.</param>
/// <param name="HeardAt">The instant of the node's last report, in ticks.</param>
[GenerateSerializer]
[Alias("throttle.UsageSourceRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsageSourceRecord(
    [property: Id(0)] string Node,
    [property: Id(1)] long Incarnation,
    [property: Id(2)] long HeardAt);
