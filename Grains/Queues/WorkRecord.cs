using System.ComponentModel;
using Throttle.Core.Queues;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>A work queue in storage, or on its way to another silo.</summary>
[GenerateSerializer]
[Alias("throttle.WorkRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkRecord : IKeyedRecord
{
    /// <summary>
    /// The waiting work, in order. If there are <see cref="Pages"/>, these are only the items that were tried, or the first.
    /// </summary>
    [Id(0)]
    public WorkItemWire[] Items { get; set; } = [];

    /// <summary>The start times, in ticks, that are assigned to the waiting work and not used yet.</summary>
    [Id(1)]
    public long[] Slots { get; set; } = [];

    /// <summary>The dead letters behind those on <see cref="LetterPages"/>, the oldest first.</summary>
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

    /// <summary>The work behind the items, as triples of a page's number, a first place on that page and a count; null for none.</summary>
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

    /// <summary>The pages with the older dead letters, the oldest first; null for none.</summary>
    [Id(14)]
    public LetterPageWire[]? LetterPages { get; set; }

    /// <summary>The dead letters that have failed up to this instant, in ticks, return to the queue as it has room; 0 for none.</summary>
    [Id(15)]
    public long RetryThrough { get; set; }

    /// <summary>The number of those dead letters.</summary>
    [Id(16)]
    public int Retrying { get; set; }

    /// <summary>The end of the pause that the receiver has asked for, in ticks; 0 for none.</summary>
    [Id(17)]
    public long PausedUntil { get; set; }

    /// <summary>Creates the record of a queue.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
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
            RetryThrough = saved.RetryThrough,
            Retrying = saved.Retrying,
            PausedUntil = saved.PausedUntil,
            Stamp = Guid.NewGuid(),
        };
    }

    /// <summary>Returns the queue of this record, without the work on its <see cref="Pages"/>.</summary>
    public SavedWork ToSaved() => ToSaved([]);

    /// <summary>Whether items wait, or dead letters have to return.</summary>
    internal bool HasWork() => Items.Length > 0 || Retrying > 0;

    internal bool HasDeadLetters() => Failed.Length > 0 || LetterPages is { Length: > 0 };

    internal bool HoldsOnlyIds() => !HasWork() && !HasDeadLetters();

    /// <summary>Whether the queue would drop a dead letter, if the retention time is over for those up to an instant.</summary>
    internal bool HasDeadLettersToDrop(long failedBy)
    {
        var pages = LetterPages ?? [];
        var count = Failed.Length + pages.Sum(page => (long)page.Count);
        var bytes = Failed.Sum(letter => (long)letter.ToItem().Bytes) + pages.Sum(page => (long)page.Bytes);
        return DeadLetters.HasSurplus(count, bytes) && (pages is [var first, ..] ? first.OldestAt : Failed[0].FailedAtTicks) <= failedBy;
    }

    /// <summary>Whether the record has dead letters that the index lacks, because version 0.2.0 wrote it.</summary>
    internal bool HasUnlistedDeadLetters() => Writer == 0 && Failed.Length > 0;

    /// <summary>Returns the queue of this record and of its pages.</summary>
    internal SavedWork ToSaved(IEnumerable<WorkItem> paged) => new()
    {
        Items = [.. Items.Select(i => i.ToItem()), .. paged, .. (Tail ?? []).Select(i => i.ToItem())],
        Slots = [.. Slots, .. (SlotRuns ?? []).Chunk(2).SelectMany(run => new SlotRun(run[0], (int)run[1]).Expand(IntervalTicks))],
        IntervalTicks = IntervalTicks,
        RetryThrough = RetryThrough,
        Retrying = Retrying,
        PausedUntil = PausedUntil,
        Failed = [.. Failed.Select(i => i.ToItem())],
        Ended = [.. Ended.Select(e => (new WorkReceipt(e.Id, e.EnqueuedAtTicks, e.DueAtTicks), e.EndedAtTicks))],
    };
}
