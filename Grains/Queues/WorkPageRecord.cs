using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Queues;

/// <summary>Some waiting items or dead letters of a queue in storage. A page is written once, and never changed.</summary>
[GenerateSerializer]
[Alias("throttle.WorkPageRecord")]
internal sealed class WorkPageRecord
{
    [Id(0)]
    public WorkItemWire[] Items { get; set; } = [];

    /// <summary>The instant of the write in ticks.</summary>
    [Id(1)]
    public long WrittenAt { get; set; }

    /// <summary>The sorted hashes of the ids on the page of dead letters before this one; null on a page with items.</summary>
    [Id(2)]
    public int[]? IdHashes { get; set; }
}
