using System.ComponentModel;

namespace Throttle.Grains.Queues;

/// <summary>One partition of the index in storage.</summary>
[GenerateSerializer]
[Alias("throttle.WorkIndexRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkIndexRecord
{
    /// <summary>The grain keys of queues that may hold work.</summary>
    [Id(0)]
    public string[] Queues { get; set; } = [];

    /// <summary>A new value for each write, which tells records apart.</summary>
    [Id(1)]
    public Guid Stamp { get; set; }
}
