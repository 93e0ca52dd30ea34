namespace Throttle.Core.Queues;

/// <summary>The outcome of a change to one work item.</summary>
public enum WorkEdit
{
    /// <summary>The change was made.</summary>
    Done = 0,

    /// <summary>There is no such item, or it is gone.</summary>
    Unknown = 1,

    /// <summary>The item is being delivered now.</summary>
    BeingDelivered = 2,

    /// <summary>The queue is full.</summary>
    Full = 3,
}
