using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>An item in a work queue, waiting or permanently failed. All instants are in ticks.</summary>
public sealed record WorkItem
{
    // The approximate size of an item without its texts and payload: numbers, references, and their names in storage.
    private const int Overhead = 64;

    /// <summary>The id that the caller chose.</summary>
    public required string Id { get; init; }

    /// <summary>The data for the processor.</summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>The content type of the payload, or null.</summary>
    public string? ContentType { get; init; }

    /// <summary>The trace of the work, or null.</summary>
    public string? TraceParent { get; init; }

    /// <summary>When the item was added or put back.</summary>
    public long EnqueuedAt { get; init; }

    /// <summary>The expected delivery time that the caller was told.</summary>
    public long DueAt { get; init; }

    /// <summary>The number of attempts that were started.</summary>
    public int Attempts { get; init; }

    /// <summary>The earliest instant of the next attempt; 0 when there is no restriction.</summary>
    public long NotBefore { get; init; }

    /// <summary>The reason why the last attempt failed, or null.</summary>
    public string? LastError { get; init; }

    /// <summary>When the item failed permanently; 0 while it has not.</summary>
    public long FailedAt { get; init; }

    /// <summary>The size that counts towards <see cref="WorkLimits.MaxBytes"/>. The trace context is left out, so tracing takes no room from the caller.</summary>
    public int Bytes => Overhead + Id.Length + Payload.Length + (ContentType?.Length ?? 0) + (LastError?.Length ?? 0);

    internal WorkReceipt Receipt => new(Id, EnqueuedAt, DueAt);

    /// <summary>
    /// The state of an item that waits in the queue. A returned one keeps <see cref="FailedAt"/>, so storage knows it, too.
    /// </summary>
    internal WorkState WaitingState => FailedAt > 0 ? WorkState.Returned : WorkState.Waiting;

    /// <summary>The latest slot in which the item may be delivered.</summary>
    internal long LatestSlot(long? maxAgeTicks) =>
        maxAgeTicks is { } age && WaitingState != WorkState.Returned ? Ticks.Add(EnqueuedAt, age) : Ticks.Never;
}
