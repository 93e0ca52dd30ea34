namespace Throttle.Core.Queues;

/// <summary>The dead letters of one key that a store holds. They are older than those in memory.</summary>
internal interface IOlderLetters
{
    int Count { get; }

    long Bytes { get; }

    /// <summary>The memory of the parts that were read.</summary>
    long MemoryBytes { get; }

    /// <summary>The instant at which the first one has failed. There must be one.</summary>
    long OldestAt { get; }

    /// <summary>No letter has failed after this instant; 0 if there is none.</summary>
    long NewestAt { get; }

    /// <summary>The first one; null until its page was read.</summary>
    WorkItem? Oldest { get; }

    /// <summary>Searches the pages that were read. The owner reads the page of an id before each call of the queue with that id.</summary>
    WorkItem? Find(string id);

    /// <summary>Removes a letter that was just found.</summary>
    void Remove(WorkItem letter);

    void Clear();
}
