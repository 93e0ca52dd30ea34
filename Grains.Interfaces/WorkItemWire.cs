using System.ComponentModel;
using System.Runtime.InteropServices;
using Throttle.Core.Queues;

namespace Throttle.Grains.Interfaces;

/// <summary>An item in a work queue, for wires and storage. Instants are in ticks of the owner's clock (UTC).</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.WorkItemWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WorkItemWire
{
    /// <summary>The id that the caller chose.</summary>
    [Id(0)]
    public required string Id { get; init; }

    /// <summary>The data for the processor.</summary>
    [Id(1)]
    public byte[] Payload { get; init; } = [];

    /// <summary>The content type of the payload, or null.</summary>
    [Id(2)]
    public string? ContentType { get; init; }

    /// <summary>When the item was added or put back.</summary>
    [Id(3)]
    public long EnqueuedAtTicks { get; init; }

    /// <summary>The expected delivery time that the caller was told.</summary>
    [Id(4)]
    public long DueAtTicks { get; init; }

    /// <summary>The number of attempts that were started.</summary>
    [Id(5)]
    public int Attempts { get; init; }

    /// <summary>The earliest instant of the next attempt.</summary>
    [Id(6)]
    public long NotBeforeTicks { get; init; }

    /// <summary>The reason why the last attempt failed, or null.</summary>
    [Id(7)]
    public string? LastError { get; init; }

    /// <summary>When the item failed permanently; 0 while it has not.</summary>
    [Id(8)]
    public long FailedAtTicks { get; init; }

    /// <summary>The trace of the work, or null.</summary>
    [Id(9)]
    public string? TraceParent { get; init; }

    /// <summary>Converts an item to its wire form. Both may share the payload.</summary>
    public static WorkItemWire From(WorkItem item)
    {
        ArgumentNullException.ThrowIfNull(item);
        return new()
        {
            Id = item.Id,
            Payload = MemoryMarshal.TryGetArray(item.Payload, out var bytes) && bytes.Array?.Length == bytes.Count ? bytes.Array : item.Payload.ToArray(),
            ContentType = item.ContentType,
            EnqueuedAtTicks = item.EnqueuedAt,
            DueAtTicks = item.DueAt,
            Attempts = item.Attempts,
            NotBeforeTicks = item.NotBefore,
            LastError = item.LastError,
            FailedAtTicks = item.FailedAt,
            TraceParent = item.TraceParent,
        };
    }

    /// <summary>Converts the wire form back to an item.</summary>
    public WorkItem ToItem() => new()
    {
        Id = Id,
        Payload = Payload,
        ContentType = ContentType,
        EnqueuedAt = EnqueuedAtTicks,
        DueAt = DueAtTicks,
        Attempts = Attempts,
        NotBefore = NotBeforeTicks,
        LastError = LastError,
        FailedAt = FailedAtTicks,
        TraceParent = TraceParent,
    };
}
