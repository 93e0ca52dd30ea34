using System.ComponentModel;

namespace Throttle.Core.Queues;

/// <summary>The saved state of a work queue. All instants are in ticks.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SavedWork
{
    /// <summary>The queued items, in order.</summary>
    public IReadOnlyList<WorkItem> Items { get; init; } = [];

    /// <summary>The instants of unused delivery slots, in order.</summary>
    public IReadOnlyList<long> Slots { get; init; } = [];

    /// <summary>The permanently failed items, the oldest first.</summary>
    public IReadOnlyList<WorkItem> Failed { get; init; } = [];

    /// <summary>The receipts of completed work that are still remembered, with the instant at which it ended, the oldest first.</summary>
    public IReadOnlyList<(WorkReceipt Receipt, long EndedAt)> Ended { get; init; } = [];

    /// <summary>The interval of the drain under which the slots were granted; 0 if it is not known.</summary>
    internal long IntervalTicks { get; init; }

    /// <summary>The end of the receiver's pause; 0 for none.</summary>
    internal long PausedUntil { get; init; }

    /// <inheritdoc cref="DeadLetters.RetryThrough"/>
    internal long RetryThrough { get; init; }

    /// <inheritdoc cref="DeadLetters.Retrying"/>
    internal int Retrying { get; init; }

    /// <summary>
    /// The dead letters before <see cref="Failed"/>, which stay in their store; null if this state was not read from one.
    /// </summary>
    internal IOlderLetters? OlderLetters { get; init; }
}
