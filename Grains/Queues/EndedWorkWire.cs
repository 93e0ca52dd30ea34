using System.ComponentModel;

namespace Throttle.Grains.Queues;

/// <summary>A finished work item, kept so that a repeated submission is recognized.</summary>
/// <param name="Id">The item's id.</param>
/// <param name="EnqueuedAtTicks">The instant at which the queue accepted the item.</param>
/// <param name="DueAtTicks">The start time that the caller was told.</param>
/// <param name="EndedAtTicks">The instant at which the work ended.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.EndedWorkWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EndedWorkWire(
    [property: Id(0)] string Id,
    [property: Id(1)] long EnqueuedAtTicks,
    [property: Id(2)] long DueAtTicks,
    [property: Id(3)] long EndedAtTicks);
