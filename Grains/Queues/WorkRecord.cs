using Throttle.Core.Queues;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>A work queue in storage, or on its way to another silo.</summary>
[GenerateSerializer]
[Alias("throttle.WorkRecord")]
public sealed class WorkRecord : IKeyedRecord
{
    /// <summary>The waiting work, in order. If there are <see cref="Pages"/>, this is only its first item.</summary>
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

    /// <summary>The work behind the first item, as triples of a page's number, a first place on that page and a count; null for none.</summary>
    [Id(10)]
    public long[]? Pages { get; set; }

    /// <summary>The work behind the pages; null if there are no pages.</summary>
    [Id(11)]
    public WorkItemWire[]? Tail { get; set; }

    /// <summary>The pages that are no longer needed and may still exist, as pairs of a first number and a count; null for none.</summary>
    [Id(12)]
    public long[]? DroppedPages { get; set; }

    /// <summary>Further slots, as pairs of a first instant and a count of slots that are <see cref="IntervalTicks"/> apart; null for none.</summary>
    [Id(13)]
    public long[]? SlotRuns { get; set; }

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

    /// <summary>Returns the queue of this record, without the work on its <see cref="Pages"/>.</summary>
    public SavedWork ToSaved() => ToSaved([]);

    /// <summary>Whether the record has dead letters that the index lacks, because version 0.2.0 wrote it.</summary>
    internal bool HasUnlistedDeadLetters() => Writer == 0 && Failed.Length > 0;

    /// <summary>Returns the queue of this record and of its pages.</summary>
    internal SavedWork ToSaved(IEnumerable<WorkItem> paged) => new()
    {
        Items = [.. Items.Select(i => i.ToItem()), .. paged, .. (Tail ?? []).Select(i => i.ToItem())],
        Slots = [.. Slots, .. (SlotRuns ?? []).Chunk(2).SelectMany(run => new SlotRun(run[0], (int)run[1]).Expand(IntervalTicks))],
        IntervalTicks = IntervalTicks,
        Failed = [.. Failed.Select(i => i.ToItem())],
        Ended = [.. Ended.Select(e => (new WorkReceipt(e.Id, e.EnqueuedAtTicks, e.DueAtTicks), e.EndedAtTicks))],
    };
}
