namespace Throttle.Core.Queues;

/// <summary>A failed attempt, a new dead letter, or a dropped one.</summary>
/// <param name="Kind">The fate of the item.</param>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Key">The key of the queue.</param>
/// <param name="Item">The item. Its <see cref="WorkItem.LastError"/> has the reason.</param>
/// <param name="Exception">The exception that ended the attempt, or null.</param>
public sealed record WorkFailure(WorkFailureKind Kind, string Rule, string Key, WorkItem Item, Exception? Exception);
