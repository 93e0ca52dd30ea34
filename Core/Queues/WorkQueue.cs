using System.ComponentModel;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>
/// The work of one key: queued items, the one being delivered, permanently failed items, and remembered ids. It has no clock, no timer and
/// no lock. Its owner makes one call at a time, and calls <see cref="Next"/> at <see cref="WakeAt"/> and after each attempt.
/// </summary>
/// <remarks>
/// <para><b>Order.</b> Items start in order, and by default one at a time. A failed item then keeps its place, and the items behind it wait
/// until it is done or has failed permanently. With a larger <see cref="Delivery.Concurrency"/>, they pass it.</para>
/// <para><b>Slots</b> come from the bucket, one for each attempt. They are not assigned to items: the next item uses the first slot.</para>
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

    private readonly WorkLedger _ledger = new();
    private QueueSpec _spec;
    private Delivery _delivery = Delivery.Default;
    private WorkCounts _counts;

    // The end of the pause that the receiver has asked for.
    private long _pausedUntil;

    /// <summary>Creates an empty queue.</summary>
    public WorkQueue(QueueSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        _spec = spec;
        Slots = new(spec.IntervalTicks);
        Letters = new(_ledger);
    }

    /// <summary>The number of queued items, including the one being delivered.</summary>
    public int Length => Line.Count;

    /// <summary>The size of the queued items, which counts towards <see cref="WorkLimits.MaxBytes"/>.</summary>
    public long Bytes => Line.Bytes;

    /// <summary>The number of permanently failed items.</summary>
    public int FailedCount => Letters.Count;

    /// <summary>The size of the permanently failed items.</summary>
    public long FailedBytes => Letters.Bytes;

    /// <summary>
    /// The instant at which to call <see cref="Next"/> again, as of its last call. It is <see cref="Ticks.Never"/> when there is nothing to
    /// do before new work arrives or an attempt ends.
    /// </summary>
    public long WakeAt { get; private set; } = Ticks.Never;

    /// <summary>Whether an item is being delivered.</summary>
    public bool IsDelivering => Delivering > 0;

    /// <summary>An estimate of the memory that the items, the dead letters and the remembered ids take.</summary>
    internal long MemoryBytes =>
        Letters.RecentBytes + Math.Max(Bytes + (Letters.Older?.MemoryBytes ?? 0), ReturningBytes)
        + ((long)(Length + Letters.RecentCount) * ItemOverhead)
        + ((long)_ledger.CountOf(WorkState.Delivered) * RememberedIdBytes);

    /// <summary>Whether items are queued, or dead letters have to return.</summary>
    internal bool HasWork => Length > 0 || Letters.Retrying > 0;

    internal WorkLine Line { get; } = new();

    internal DeliverySlots Slots { get; }

    internal DeadLetters Letters { get; }

    internal DeliveryPace Pace { get; private set; } = new();

    internal GateOutlook Gate { get; set; }

    /// <summary>Learns why a backlog does not reach the drain, under the same conditions as <see cref="OnFailure"/>.</summary>
    internal Action<string>? OnSlow { get; set; }

    /// <summary>Learns of each failure, in the middle of a call of the queue. It must not use the queue, and must not throw.</summary>
    internal Action<WorkFailureKind, WorkItem, Exception?>? OnFailure { get; set; }

    // They count before their pages are read. Otherwise a silo would wake far more queues than fit a moment later.
    private long ReturningBytes => Letters is { Retrying: > 0, Older: { } older } ? Math.Min(older.Bytes, WorkLimits.MaxBytes) : 0;

    private int Delivering => _ledger.CountOf(WorkState.Delivering);

    private int Waiting => Length - Delivering;

    private int WantedSlots => _preparation is { HasItem: false } ? Math.Max(0, Waiting - 1) : Waiting;

    private long MostItems => Math.Min(_spec.Capacity, WorkLimits.MaxItems);

    private long HeldUntil => Math.Max(_pausedUntil, Gate.ClosedUntil);

    /// <summary>Adds work to the queue.</summary>
    /// <param name="work">The work, after <see cref="Work.Check"/>.</param>
    /// <param name="slots">Provides the delivery slot.</param>
    /// <param name="now">The current time in ticks.</param>
    public WorkAnswer Enqueue(in Work work, IWorkSlots slots, long now) => Enqueue(work, slots, now, noRoom: null);

    /// <summary>Adds work, unless its process gives a reason why it has no room. A repeat gets its answer all the same.</summary>
    internal WorkAnswer Enqueue(in Work work, IWorkSlots slots, long now, string? noRoom)
    {
        ArgumentNullException.ThrowIfNull(slots);
        if (AnswerRepeat(work.Id, now) is { } repeat)
        {
            return repeat;
        }

        var item = new WorkItem
        {
            Id = work.Id,
            Payload = work.Payload,
            ContentType = work.ContentType,
            TraceParent = work.TraceParent,
            EnqueuedAt = now,
        };
        var refusal = Letters.FullReason ?? noRoom;
        var answer = refusal is null ? Join(item, slots, now) : WorkAnswer.Full(refusal, Ticks.PerSecond);
        if (!answer.IsAccepted)
        {
            _counts.Refused++;
        }

        return answer;
    }

    /// <summary>Whether the last answers of the other rule would get new work refused. The owner then asks that rule again.</summary>
    internal bool NeedsNewReading(long now) => GateOpensAt(now) - now > _spec.MaxAgeTicks;

    /// <summary>
    /// Changes the numbers of the queue, as its bucket has done. Items beyond the new capacity stay queued. With another drain, the next call
    /// that has the bucket gives the slots back, and takes new ones.
    /// </summary>
    public void Change(QueueSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        _spec = spec;
        Slots.Change(spec.IntervalTicks, isConcurrent: _delivery.Concurrency > 1);
    }

    /// <summary>Takes over the numbers and the delivery settings of a <c>queue</c> rule.</summary>
    internal void Follow(Rule rule)
    {
        var delivery = rule.Deliver ?? Delivery.Default;
        if (delivery.Url != _delivery.Url || delivery.CountsAgainst != _delivery.CountsAgainst)
        {
            Pace = new();
        }

        _delivery = delivery;
        Change((QueueSpec)rule.Limit);
    }

    /// <summary>Removes an item from the queue. The items behind it move up.</summary>
    public WorkEdit Cancel(string id, IWorkSlots slots, long now)
    {
        var place = Line.PlaceOf(id);
        if (place < 0)
        {
            return WorkEdit.Unknown;
        }

        if (IsDeliveringAt(place))
        {
            return WorkEdit.BeingDelivered;
        }

        CancelAt([place], slots, now);
        return WorkEdit.Done;
    }

    /// <summary>Makes a change, and returns the number of items or dead letters that it concerns.</summary>
    internal int Apply(BulkEdit edit, IWorkSlots slots, long now) => edit switch
    {
        BulkEdit.RetryDeadLetters => RetryAllFailed(),
        BulkEdit.RemoveDeadLetters => RemoveAllFailed(),
        BulkEdit.Clear => Clear(slots, now),
        _ => throw new ArgumentOutOfRangeException(nameof(edit)),
    };

    /// <summary>Returns the current state of the queue.</summary>
    public WorkStatus Inspect(long now)
    {
        var head = Length > 0 ? Line[0] : null;
        var isNextKnown = Waiting > 0 && !_delivery.Paused && Pace.Obstacle is null && Delivering < _delivery.Concurrency;
        return new()
        {
            Length = Length,
            Bytes = Bytes,
            HeadAgeTicks = head is null ? 0 : Math.Max(0, now - head.EnqueuedAt),
            HeadId = head?.Id,
            HeadAttempts = head?.Attempts ?? 0,
            HeadError = head?.LastError,
            IsDelivering = IsDeliveringAt(0),
            Delivering = Delivering,
            NextDeliveryTicks = isNextKnown ? NextGoesAt(now) - now : null,
            Failed = FailedCount,
            Retrying = Letters.Retrying,
            Warning = Letters.FullReason ?? ExplainDelay(now),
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
        _ledger.ForgetDelivered(now);
        return Length == 0 && FailedCount == 0 && _ledger.CountOf(WorkState.Delivered) == 0;
    }

    /// <summary>Returns the answer to work whose id is known; null if it is new.</summary>
    private WorkAnswer? AnswerRepeat(string id, long now)
    {
        _ledger.ForgetDelivered(now);
        var state = _ledger.StateOf(id);
        if (state is not (WorkState.Absent or WorkState.DeadLetter))
        {
            return WorkAnswer.Duplicate(_ledger.ReceiptOf(id));
        }

        if (Letters.Find(id) is not { } letter)
        {
            return null;
        }

        var receipt = state == WorkState.Absent ? letter.Receipt : _ledger.ReceiptOf(id);
        return letter.FailedAt <= Letters.RetryThrough ? WorkAnswer.Duplicate(receipt) : WorkAnswer.DeadLetter(receipt);
    }

    /// <summary>Adds an item to the end of the queue, if there is room and if it can be delivered in time.</summary>
    private WorkAnswer Join(WorkItem item, IWorkSlots slots, long now)
    {
        Slots.Follow(slots, WantedSlots, now);
        if (FullReason(item) is { } reason)
        {
            var first = IsBusy ? Math.Max(_spec.IntervalTicks, HeldUntil - now) : NextGoesAt(now) - now;
            return Refuse(reason, Math.Max(first, slots.Peek(now).RetryAfterTicks), now);
        }

        var decision = slots.Take(now);
        if (!decision.IsAllowed)
        {
            var full = _spec.MaxAgeTicks is null ? "The line is full." : "The line is full, or this item would wait longer than max-age.";
            return Refuse(full, decision.RetryAfterTicks, now);
        }

        if (Length == 0)
        {
            Pace.NoteIdleSpell();
        }

        Slots.Line.Add(decision.Grant.ValidAt);
        item = item with { DueAt = EstimateStart(now) };
        var lateTicks = item.DueAt - item.LatestSlot(_spec.MaxAgeTicks);
        var isGateClosed = GateOpensAt(now) > now;
        if (lateTicks > 0 && (Length > 0 || isGateClosed))
        {
            Slots.GiveBackSurplus(slots, WantedSlots, now);
            var retryAfter = isGateClosed ? lateTicks : Math.Min(lateTicks, NextExpiry() - now);
            return Refuse("The work in front is delayed, so this item would wait longer than max-age.", retryAfter, now);
        }

        Line.Add(item);
        _ledger.Move(item, item.WaitingState);
        _counts.Queued++;
        return WorkAnswer.Queued(item.Receipt);
    }

    private WorkAnswer Refuse(string reason, long retryAfterTicks, long now)
    {
        var least = _delivery.Paused ? Ticks.PerSecond : 1;
        return WorkAnswer.Full(ExplainDelay(now) is { } cause ? $"{reason} {cause}" : reason, Math.Max(least, retryAfterTicks));
    }

    private string? FullReason(WorkItem item)
    {
        if (Length >= MostItems)
        {
            return $"There are {Length} items in line; at most {MostItems} may be.";
        }

        return Bytes + item.Bytes > WorkLimits.MaxBytes
            ? $"The items in line have {Bytes} bytes, and this one {item.Bytes}; at most {WorkLimits.MaxBytes} may be."
            : null;
    }

    /// <summary>Tells why the queue is slower than its drain; null if it is not.</summary>
    private string? ExplainDelay(long now)
    {
        if (_delivery.Paused && HasWork)
        {
            return "The rule has deliver.paused, so nothing is delivered.";
        }

        if (_pausedUntil > now)
        {
            return "The receiver has asked for a pause; a reset of the key ends it.";
        }

        if (ExplainObstacle() is { } obstacle)
        {
            return obstacle;
        }

        var drainTicks = (Int128)Waiting * _spec.IntervalTicks;
        var isGateSlower = Gate.LeastTicksFor(Waiting + 1) > drainTicks;
        var isGateClosed = Gate.ClosedUntil > now || GateOpensAt(now) - now > drainTicks + _spec.IntervalTicks;
        if (isGateSlower || isGateClosed || now - _preparation?.Since > PreparationLeeway)
        {
            return DeliveryPace.ExplainPreparation(_delivery);
        }

        return Waiting > 0 ? Pace.Explain(_spec, _delivery) : null;
    }

    private string? ExplainObstacle() =>
        Waiting > 0 && Pace.Obstacle is { } obstacle ? $"{DeliveryPace.ExplainPreparation(_delivery)} {obstacle}" : null;

    /// <summary>Returns when a new item will start, whose slot was just added.</summary>
    private long EstimateStart(long now)
    {
        var blockedUntil = _delivery.Concurrency == 1 && Length > 0 ? Line[0].NotBefore : 0;
        var start = Math.Max(now, Math.Max(HeldUntil, blockedUntil));
        var byDrain = Slots.LastAt(WantedSlots + 1, start);
        var byReceiver = Ticks.Add(start, Pace.WaitBehind(Waiting, Delivering, _delivery.Concurrency));
        var byGate = Math.Max(GateOpensAt(now), Ticks.Add(start, Gate.LeastTicksFor(Waiting + 1)));
        return Math.Max(byDrain, Math.Max(byReceiver, byGate));
    }

    /// <summary>Returns the earliest instant at which a new item can pass the other rule, by that rule's last answers.</summary>
    private long GateOpensAt(long now)
    {
        if (Pace.Reading is not { } reading || reading.Limit != Gate.Limit)
        {
            return Gate.ClosedUntil;
        }

        // The start that is being prepared may have its permit already.
        return Math.Max(Gate.ClosedUntil, reading.EarliestFor(WantedSlots + 1, now));
    }

    private long NextGoesAt(long now)
    {
        var (place, mayGoAt) = FindNext(now);
        var slot = _preparation is null && Slots.Line.Count > 0 ? Slots.Line.First : now;
        return Math.Max(Math.Max(now, slot), Math.Max(HeldUntil, place < 0 ? now : mayGoAt));
    }

    /// <summary>Cancels all items that are not being delivered, and returns their number. A retry of the dead letters ends.</summary>
    private int Clear(IWorkSlots slots, long now)
    {
        int[] places = [.. Enumerable.Range(0, Length).Where(place => !IsDeliveringAt(place)).Reverse()];
        Letters.EndRetry();
        CancelAt(places, slots, now);
        return places.Length;
    }

    /// <summary>Cancels the items at some places, which must be in descending order.</summary>
    private void CancelAt(int[] places, IWorkSlots slots, long now)
    {
        Slots.Follow(slots, WantedSlots, now);
        foreach (var place in places)
        {
            _ledger.Move(RemoveWaiting(place), WorkState.Absent);
            _counts.Cancelled++;
        }

        Slots.GiveBackSurplus(slots, WantedSlots, now);
    }

    /// <summary>A receiver's pause ends with the first item, so that a wrong time in one answer does not stop a key for good.</summary>
    private WorkItem RemoveWaiting(int place)
    {
        if (Enumerable.Range(0, place).All(IsDeliveringAt))
        {
            _pausedUntil = 0;
        }

        return Line.RemoveAt(place);
    }
}
