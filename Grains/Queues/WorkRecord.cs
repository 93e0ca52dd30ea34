using Throttle.Core.Queues;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>A work queue in storage, or on its way to another silo.</summary>
[GenerateSerializer]
[Alias("throttle.WorkRecord")]
public sealed class WorkRecord : IKeyedRecord
{
    /// <summary>The waiting work, in order.</summary>
    [Id(0)]
    public WorkItemWire[] Items { get; set; } = [];

    /// <summary>The start times, in ticks, that are assigned to the waiting work and not used yet.</summary>
    [Id(1)]
    public long[] Slots { get; set; } = [];

    /// <summary>The work that has failed for good, the oldest first.</summary>
    [Id(2)]
    public WorkItemWire[] Failed { get; set; } = [];

    /// <summary>The ids of finished work, the oldest first.</summary>
    [Id(3)]
    public EndedWorkWire[] Ended { get; set; } = [];

    /// <summary>A new value for each write, which tells records apart.</summary>
    [Id(4)]
    public Guid Stamp { get; set; }

    /// <summary>The key of the grain, if the storage provider might not keep it as it is; otherwise null.</summary>
    [Id(5)]
    public string? GrainKey { get; set; }

    /// <summary>The interval of the drain under which the slots were granted, in ticks; 0 in records of version 0.2.0.</summary>
    [Id(6)]
    public long IntervalTicks { get; set; }

    /// <summary>A number that identifies the activation that wrote the record; 0 in records of version 0.2.0.</summary>
    [Id(7)]
    public long Writer { get; set; }

    /// <summary>A number that grows with each write of the record.</summary>
    [Id(8)]
    public long Sequence { get; set; }

    /// <summary>The instant of the write in ticks, by the writer's time.</summary>
    [Id(9)]
    public long WrittenAt { get; set; }

    /// <summary>Creates the record of a queue.</summary>
    public static WorkRecord From(SavedWork saved)
    {
        ArgumentNullException.ThrowIfNull(saved);
        return new()
        {
            Items = [.. saved.Items.Select(WorkItemWire.From)],
            Slots = [.. saved.Slots],
            IntervalTicks = saved.IntervalTicks,
            Failed = [.. saved.Failed.Select(WorkItemWire.From)],
            Ended = [.. saved.Ended.Select(e => new EndedWorkWire(e.Receipt.Id, e.Receipt.EnqueuedAt, e.Receipt.DueAt, e.EndedAt))],
            Stamp = Guid.NewGuid(),
        };
    }

    /// <summary>Returns the queue of this record.</summary>
    public SavedWork ToSaved() => new()
    {
        Items = [.. Items.Select(i => i.ToItem())],
        Slots = Slots,
        IntervalTicks = IntervalTicks,
        Failed = [.. Failed.Select(i => i.ToItem())],
        Ended = [.. Ended.Select(e => (new WorkReceipt(e.Id, e.EnqueuedAtTicks, e.DueAtTicks), e.EndedAtTicks))],
    };
}
