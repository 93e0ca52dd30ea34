using System.ComponentModel;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Usage;

/// <summary>One rule's part of a node's count in storage.</summary>
/// <param name="Rule">The rule's id.</param>
/// <param name="Source">The index of the node among the record's sources; -1 for the sum of all nodes that are no longer listed.</param>
/// <param name="Counts">The counts.</param>
[GenerateSerializer]
[Alias("throttle.UsageRowRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsageRowRecord(
    [property: Id(0)] string Rule,
    [property: Id(1)] int Source,
    [property: Id(2)] UsageCountsWire Counts);
