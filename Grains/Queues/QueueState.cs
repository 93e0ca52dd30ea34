namespace Throttle.Grains.Queues;

/// <summary>Tells how a queue counts in the <see cref="QueueMemory"/> of its silo.</summary>
internal enum QueueState
{
    /// <summary>The queue has nothing in memory.</summary>
    Absent,

    /// <summary>Nothing waits, and storage has the dead letters. The queue can leave memory until its next call.</summary>
    Idle,

    /// <summary>Nothing waits, but only memory has the ids of finished work. If the queue leaves, a repeat is new work.</summary>
    Remembering,

    /// <summary>Work waits, and storage has it. The queue can sleep there until the index wakes it.</summary>
    Stored,

    /// <summary>Only memory has the work or the dead letters, so the queue must stay.</summary>
    Pinned,
}
