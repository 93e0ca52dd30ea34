using System.ComponentModel;

namespace Throttle.Core.Queues;

/// <summary>The number of work items with each outcome since the counts were last taken.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public record struct WorkCounts
{
    /// <summary>Items that were added or put back.</summary>
    public int Queued { get; set; }

    /// <summary>Items that were refused because the queue was full. They do not change the queue.</summary>
    public int Refused { get; set; }

    /// <summary>Items that were delivered.</summary>
    public int Delivered { get; set; }

    /// <summary>Items that failed and will be tried again.</summary>
    public int Retried { get; set; }

    /// <summary>Items that became dead letters because of their age.</summary>
    public int Expired { get; set; }

    /// <summary>Items that failed permanently.</summary>
    public int Failed { get; set; }

    /// <summary>Items that somebody cancelled.</summary>
    public int Cancelled { get; set; }

    /// <summary>Dead letters that were dropped after their retention time.</summary>
    public int Dropped { get; set; }

    /// <summary>Whether all counts are zero.</summary>
    public readonly bool IsEmpty => this == default;

    /// <summary>Whether the queue is unchanged, because items were only refused.</summary>
    public readonly bool ChangesNothing => (this with { Refused = 0 }).IsEmpty;
}
