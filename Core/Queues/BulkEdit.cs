namespace Throttle.Core.Queues;

/// <summary>A change of all items or all dead letters of one key. Messages hold these numbers, so they never change.</summary>
internal enum BulkEdit
{
    RetryDeadLetters = 0,
    RemoveDeadLetters = 1,
    Clear = 2,
}
