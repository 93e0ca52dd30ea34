using System.ComponentModel;
using System.Diagnostics;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>
/// The work of one key: queued items, the one being delivered, permanently failed items, and remembered ids. It has no clock, no timer and
/// no lock. Its owner makes one call at a time, and calls <see cref="Next"/> at <see cref="WakeAt"/> and after each attempt.
/// </summary>
/// <remarks>
/// <para><b>Order.</b> Items are delivered in order, one at a time. A failed item keeps its place. The items behind it wait until it is
/// done or has failed permanently.</para>
/// <para><b>Slots</b> come from the bucket, one for each attempt. They are not assigned to items: the first item uses the first slot. A
/// slot that is used more than a drain interval late could exceed the rate, so it is dropped and another one is taken. In any interval of
/// length T there are at most drain × T + 2 deliveries, one more than there are slots.</para>
/// <para><b>Ends.</b> An item is delivered, is cancelled, or becomes a dead letter: it has failed permanently, or has exceeded the maximum age.</para>
/// <para><b>Ids</b> are known while their work is queued or a dead letter. After a delivery, they are remembered for as long as
/// <see cref="WorkLimits"/> says. Any other id counts as new, so that no repeat is confirmed and then never delivered.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class WorkQueue
{
    // The memory of an item beyond its own bytes: its object, its entry among the ids, its trace, and the reservation of its slot.
    private const int ItemOverhead = 500;
    private const int RememberedIdBytes = 250;

    private readonly Dictionary<string, WorkReceipt> _known = new(StringComparer.Ordinal);
    private Ring<WorkItem> _items;
    private SlotLine _slots;
    private Ring<WorkItem> _failed;
    private Ring<EndedWork> _ended;
    private QueueSpec _spec;
    private WorkCounts _counts;
    private bool _isDelivering;

    // The bucket follows each drain, so the slots no longer fit it even if a second edit has restored theirs.
    private bool _hasDrainChanged;

    /// <summary>Creates an empty queue.</summary>
    public WorkQueue(QueueSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        (_spec, _slots) = (spec, new(spec.IntervalTicks));
    }

    /// <summary>The number of queued items, including the one being delivered.</summary>
    public int Length => _items.Count;

    /// <summary>The size of the queued items, which counts towards <see cref="WorkLimits.MaxBytes"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of permanently failed items.</summary>
    public int FailedCount => _failed.Count;

    /// <summary>The size of the permanently failed items, which counts towards <see cref="WorkLimits.MaxFailedBytes"/>.</summary>
    public long FailedBytes { get; private set; }

    /// <summary>
    /// The instant at which to call <see cref="Next"/> again, as of its last call. It is <see cref="Ticks.Never"/> when there is nothing to
    /// do before new work arrives or an attempt ends.
    /// </summary>
    public long WakeAt { get; private set; } = Ticks.Never;

    /// <summary>Whether an item is being delivered.</summary>
    public bool IsDelivering => _isDelivering;

    /// <summary>An estimate of the memory that the items, the dead letters and the remembered ids take.</summary>
    internal long MemoryBytes => Bytes + FailedBytes + ((long)(_items.Count + _failed.Count) * ItemOverhead) + ((long)_ended.Count * RememberedIdBytes);

    /// <summary>Learns of each failure, in the middle of a call of the queue. It must not use the queue, and must not throw.</summary>
    internal Action<WorkFailureKind, WorkItem, Exception?>? OnFailure { get; set; }

    private int Waiting => _items.Count - (_isDelivering ? 1 : 0);

    /// <summary>Adds work to the queue.</summary>
    /// <param name="work">The work, after <see cref="Work.Check"/>.</param>
    /// <param name="slots">Provides the delivery slot.</param>
    /// <param name="now">The current time in ticks.</param>
    public WorkAnswer Enqueue(in Work work, IWorkSlots slots, long now) => Enqueue(work, slots, now, noRoom: null);

    /// <summary>Adds work, unless its process gives a reason why it has no room. A repeat gets its answer all the same.</summary>
    internal WorkAnswer Enqueue(in Work work, IWorkSlots slots, long now, string? noRoom)
    {
        ArgumentNullException.ThrowIfNull(slots);
        Forget(now);
        if (_known.TryGetValue(work.Id, out var receipt))
        {
            return FailedPlace(work.Id) < 0 ? WorkAnswer.Duplicate(receipt) : WorkAnswer.DeadLetter(receipt);
        }

        if (noRoom is not null)
        {
            _counts.Refused++;
            return WorkAnswer.Full(noRoom, Ticks.PerSecond);
        }

        var item = new WorkItem { Id = work.Id, Payload = work.Payload, ContentType = work.ContentType, TraceParent = work.TraceParent, EnqueuedAt = now };
        if (Join(item with { NotBefore = LeftPause }, slots, now, out var full) is not { } joined)
        {
            return full;
        }

        EndLeftPause();
        _known.Add(joined.Id, joined.Receipt);
        return WorkAnswer.Queued(joined.Receipt);
    }

    /// <summary>
    /// Changes the numbers of the queue, as its bucket has done. Items beyond the new capacity stay queued. With another drain, the next call
    /// that has the bucket gives the slots back, and takes new ones.
    /// </summary>
    public void Change(QueueSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        _hasDrainChanged |= spec.IntervalTicks != _spec.IntervalTicks;
        _spec = spec;
    }

    /// <summary>Removes an item from the queue. The items behind it move up.</summary>
    public WorkEdit Cancel(string id, IWorkSlots slots, long now)
    {
        var place = _items.FindIndex(item => string.Equals(item.Id, id, StringComparison.Ordinal));
        if (place < 0)
        {
            return WorkEdit.Unknown;
        }

        if (place == 0 && _isDelivering)
        {
            return WorkEdit.BeingDelivered;
        }

        FollowBucket(slots, now);
        _known.Remove(id);
        Remove(place);
        _counts.Cancelled++;
        GiveBackSurplus(slots, now);
        return WorkEdit.Done;
    }

    /// <summary>Returns the current state of the queue.</summary>
    public WorkStatus Inspect(long now)
    {
        var head = _items.Count > 0 ? _items[0] : null;
        return new()
        {
            Length = _items.Count,
            Bytes = Bytes,
            HeadAgeTicks = head is null ? 0 : Math.Max(0, now - head.EnqueuedAt),
            HeadId = head?.Id,
            HeadAttempts = head?.Attempts ?? 0,
            HeadError = head?.LastError,
            IsDelivering = _isDelivering,
            NextDeliveryTicks = head is null || _isDelivering ? null : Math.Max(0, HeadGoesAt(now) - now),
            Failed = _failed.Count,
        };
    }

    /// <summary>Returns the counts since the last call.</summary>
    public WorkCounts TakeCounts()
    {
        var counts = _counts;
        _counts = default;
        return counts;
    }

    /// <summary>Whether there is nothing to keep, not even remembered ids.</summary>
    public bool IsEmpty(long now)
    {
        Forget(now);
        return _items.Count == 0 && _failed.Count == 0 && _ended.Count == 0;
    }

    /// <summary>Adds an item to the end of the queue, if there is room and if it can be delivered in time.</summary>
    private WorkItem? Join(WorkItem item, IWorkSlots slots, long now, out WorkAnswer full)
    {
        FollowBucket(slots, now);
        if (FullReason(item) is { } reason)
        {
            var first = _isDelivering ? _spec.IntervalTicks : HeadGoesAt(now) - now;
            return Refuse(reason, Math.Max(first, slots.Peek(now).RetryAfterTicks), out full);
        }

        var decision = slots.Take(now);
        if (!decision.IsAllowed)
        {
            return Refuse(
                _spec.MaxAgeTicks is null ? "The line is full." : "The line is full, or the slot would come after the oldest age.",
                decision.RetryAfterTicks,
                out full);
        }

        _slots.Add(decision.Grant.ValidAt);
        item = item with { DueAt = LastSlot(Waiting + 1, Math.Max(now, (_items.Count > 0 ? _items[0] : item).NotBefore)) };
        if (_items.Count > 0 && item.DueAt - item.LatestSlot(_spec.MaxAgeTicks) is > 0 and var lateTicks)
        {
            GiveBackSurplus(slots, now);
            return Refuse("The work in front is delayed, so this item would wait longer than max-age.", Math.Min(lateTicks, ExpiresAt(0) - now), out full);
        }

        _items.Add(item);
        Bytes += item.Bytes;
        _counts.Queued++;
        full = default;
        return item;
    }

    private WorkItem? Refuse(string reason, long retryAfterTicks, out WorkAnswer full)
    {
        _counts.Refused++;
        full = WorkAnswer.Full(reason, Math.Max(1, retryAfterTicks));
        return null;
    }

    private string? FullReason(WorkItem item)
    {
        var most = Math.Min(_spec.Capacity, WorkLimits.MaxItems);
        return _items.Count >= most ? $"There are {_items.Count} items in line; at most {most} may be."
            : Bytes + item.Bytes > WorkLimits.MaxBytes ? $"The items in line have {Bytes} bytes, and this one {item.Bytes}; at most {WorkLimits.MaxBytes} may be."
            : null;
    }

    /// <summary>Returns when the last of this many waiting items goes. Missing slots, and those that lapse before the start, follow the others.</summary>
    private long LastSlot(int waiting, long start)
    {
        var usable = _slots.Count - _slots.CountBefore(start - _spec.IntervalTicks);
        var (last, missing) = usable > 0 ? (_slots.Last, Math.Max(0, waiting - usable)) : (start, waiting - 1);
        return Math.Max(start, Ticks.Saturate(last + ((Int128)missing * _spec.IntervalTicks)));
    }

    private long HeadGoesAt(long now) =>
        Math.Max(_items.Count > 0 ? _items[0].NotBefore : now, _slots.Count > 0 ? _slots.First : now);

    private void Remove(int place)
    {
        Bytes -= _items[place].Bytes;
        if (place == 0)
        {
            _items.RemoveFirst();
        }
        else
        {
            _items.RemoveAt(place);
        }
    }

    private void Replace(WorkItem head)
    {
        Bytes += head.Bytes - _items[0].Bytes;
        _items[0] = head;
    }

    /// <summary>
    /// Returns surplus slots, the newest first. If no later slot was granted to anybody else, its permit is fully restored.
    /// </summary>
    private void GiveBackSurplus(IWorkSlots slots, long now)
    {
        while (_slots.Count > Waiting)
        {
            slots.GiveBack(new(1, _slots.Last), now);
            _slots.RemoveLast();
        }
    }

    private void Remember(string id, long now)
    {
        Debug.Assert(_known.ContainsKey(id), "Its work was here.");
        _ended.Add(new(id, now));
        Forget(now);
    }

    private void Forget(long now)
    {
        while (_ended.Count > 0 && (_ended.Count > WorkLimits.MaxRemembered || Ticks.Add(_ended[0].EndedAt, WorkLimits.RememberedTicks) <= now))
        {
            _known.Remove(_ended[0].Id);
            _ended.RemoveFirst();
        }
    }

    /// <summary>The id of completed work.</summary>
    private readonly record struct EndedWork(string Id, long EndedAt);
}
