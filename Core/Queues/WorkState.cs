namespace Throttle.Core.Queues;

/// <summary>The life of an item. <see cref="WorkLedger"/> makes every transition.</summary>
internal enum WorkState
{
    /// <summary>The item is not in memory: it is new, was cancelled or forgotten, or is a dead letter on a stored page.</summary>
    Absent,

    /// <summary>It waits for its first attempt, or for another one.</summary>
    Waiting,

    /// <summary>It waits for its first attempt after a retry of all dead letters. Its age counts only from that attempt.</summary>
    Returned,

    /// <summary>An attempt is under way.</summary>
    Delivering,

    /// <summary>It is done, and only its receipt is remembered.</summary>
    Delivered,

    /// <summary>It has failed permanently, or has exceeded the maximum age.</summary>
    DeadLetter,
}
