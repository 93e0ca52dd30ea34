namespace Throttle.Core.Queues;

/// <summary>An item that has failed permanently or has expired, with the key of its queue.</summary>
/// <param name="Key">The key of the queue.</param>
/// <param name="Item">The item. Its <see cref="WorkItem.LastError"/> has the reason.</param>
public sealed record DeadLetter(string Key, WorkItem Item);
