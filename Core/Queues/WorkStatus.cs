namespace Throttle.Core.Queues;

/// <summary>The current state of the work queue of one key.</summary>
public readonly record struct WorkStatus
{
    /// <summary>The number of queued items, including the one being delivered.</summary>
    public int Length { get; init; }

    /// <summary>The size of the queued items, which counts towards <see cref="WorkLimits.MaxBytes"/>.</summary>
    public long Bytes { get; init; }

    /// <summary>How long the first item has been queued, in ticks; 0 when there is none.</summary>
    public long HeadAgeTicks { get; init; }

    /// <summary>The id of the first item; null when there is none.</summary>
    public string? HeadId { get; init; }

    /// <summary>The number of attempts to deliver the first item.</summary>
    public int HeadAttempts { get; init; }

    /// <summary>The reason why its last attempt failed, or null.</summary>
    public string? HeadError { get; init; }

    /// <summary>Whether the first item is being delivered.</summary>
    public bool IsDelivering { get; init; }

    /// <summary>The ticks until the next delivery; null when the queue is empty, or when the time is unknown, as in a delivery.</summary>
    public long? NextDeliveryTicks { get; init; }

    /// <summary>The number of permanently failed items.</summary>
    public int Failed { get; init; }

    /// <summary>The number of those that wait for room in the queue after a retry of all dead letters.</summary>
    public int Retrying { get; init; }

    /// <summary>The number of items that are being delivered.</summary>
    public int Delivering { get; init; }

    /// <summary>Tells why the queue does not reach its drain, and names the field or the call that helps; null if it does.</summary>
    public string? Warning { get; init; }
}
