using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>A node that counts decisions.</summary>
/// <param name="Node">The name of the node.</param>
/// <param name="HasEnded">Whether the node has not reported for a long time.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.UsageNodeWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsageNodeWire(
    [property: Id(0)] string Node,
    [property: Id(1)] bool HasEnded);
