using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <content>Deliveries.</content>
public sealed partial class WorkQueue
{
    // The work and its bucket are two records, so a failed write can leave the bucket a little behind. If it lacks more slots, it may have been
    // reset, and may have granted the earlier ones to callers.
    private const int MostUnstoredSlots = 2;

    // A slot and its interval are each rounded up to a tick.
    private const long RoundingTicks = 2;

    /// <summary>Starts the next attempt, if one is due. Call <see cref="End"/> when it has ended.</summary>
    /// <param name="slots">Provides new delivery slots for lost ones.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>The item to deliver, or null when none is due. <see cref="WakeAt"/> then tells when to ask again.</returns>
    public WorkItem? Next(IWorkSlots slots, long now)
    {
        ArgumentNullException.ThrowIfNull(slots);
        WakeAt = Ticks.Never;
        ExpireOld(now);
        FollowBucket(slots, now);
        if (_isDelivering)
        {
            return null;
        }

        while (_items.Count > 0)
        {
            if (SlotOfHead(slots, now) is not { } slot)
            {
                break;
            }

            if (slot <= _items[0].LatestSlot(_spec.MaxAgeTicks))
            {
                _slots.RemoveFirst();
                return StartAttempt();
            }

            Expire(0, now);
        }

        GiveBackSurplus(slots, now);
        WakeForTheOldest();
        return null;
    }

    /// <summary>Reports the end of the current attempt.</summary>
    /// <param name="result">The result.</param>
    /// <param name="attempts">The maximum number of attempts, 1 or more.</param>
    /// <param name="backoffTicks">The time before another attempt, in ticks.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <exception cref="InvalidOperationException">There is no current attempt.</exception>
    public void End(in WorkResult result, int attempts, long backoffTicks, long now)
    {
        if (!_isDelivering)
        {
            throw new InvalidOperationException("No attempt is under way.");
        }

        _isDelivering = false;
        var head = _items[0];
        if (result.Kind == WorkResultKind.Done)
        {
            Remove(0);
            Remember(head.Id, now);
            _counts.Delivered++;
        }
        else if (result.Kind == WorkResultKind.Retry && head.Attempts < attempts)
        {
            Replace(head with { NotBefore = Ticks.Add(now, backoffTicks), LastError = Cut(result.Reason) });
            _counts.Retried++;
            OnFailure?.Invoke(WorkFailureKind.Retried, _items[0], result.Exception);
        }
        else
        {
            // The receiver's Retry-After also holds for the next item. Otherwise a whole backlog could fail against it.
            var pauseEnd = result.RetryAfter > TimeSpan.Zero ? Ticks.Add(now, Math.Min(result.RetryAfter.Ticks, _spec.MaxAgeTicks ?? Ticks.Never)) : 0;
            Remove(0);
            head = head with { FailedAt = now, LastError = Cut(result.Reason), NotBefore = _items.Count == 0 ? pauseEnd : 0 };
            KeepFailed(WorkFailureKind.Failed, head, result.Exception);
            _counts.Failed++;
            if (_items.Count > 0)
            {
                Replace(_items[0] with { NotBefore = pauseEnd });
            }
        }
    }

    /// <summary>Cancels the current attempt for a reason outside of the work, so that it does not count.</summary>
    public void Abandon()
    {
        if (_isDelivering)
        {
            _isDelivering = false;
            Replace(_items[0] with { Attempts = _items[0].Attempts - 1 });
        }
    }

    /// <summary>Drops the slots that have come while the current attempt was held back. Beside its late start, they would exceed the rate.</summary>
    internal void DropDueSlots(long now)
    {
        while (_slots.Count > 0 && _slots.First < now)
        {
            _slots.RemoveFirst();
        }
    }

    private static string? Cut(string? reason) => reason is null ? null : ShownText.Cut(reason, 500);

    private WorkItem StartAttempt()
    {
        var head = _items[0] with { Attempts = _items[0].Attempts + 1 };
        Replace(head);
        _isDelivering = true;
        WakeForTheOldest();
        return head;
    }

    /// <summary>
    /// Returns the slot that the first item may use now. If there is none yet, returns null and sets <see cref="WakeAt"/>.
    /// </summary>
    private long? SlotOfHead(IWorkSlots slots, long now)
    {
        if (_items[0].NotBefore > now)
        {
            WakeAt = _items[0].NotBefore;
            return null;
        }

        var wait = RefreshSlots(slots, now);
        if (_slots.Count > 0 && _slots.First <= now)
        {
            return _slots.First;
        }

        WakeAt = _slots.Count > 0 ? _slots.First : Ticks.Add(now, wait);
        return null;
    }

    /// <summary>Replaces the slots that were granted under another drain, or that the bucket has forgotten, as after a reset.</summary>
    private void FollowBucket(IWorkSlots slots, long now)
    {
        (var isOtherDrain, _hasDrainChanged) = (_hasDrainChanged || _slots.IntervalTicks != _spec.IntervalTicks, false);
        var unknown = isOtherDrain ? _slots.Count : CountUnknownSlots(slots, now);
        if (!isOtherDrain && unknown == 0)
        {
            return;
        }

        if (isOtherDrain && _slots.Count > 0)
        {
            slots.Release([.. _slots.All], now);
        }

        if (isOtherDrain || unknown > MostUnstoredSlots)
        {
            _slots = new(_spec.IntervalTicks);
        }

        for (; unknown > 0 && _slots.Count > 0; unknown--)
        {
            _slots.RemoveLast();
        }

        // At once, so that no later caller gets ahead of the queued work.
        RefreshSlots(slots, now);
    }

    /// <summary>Returns the number of slots whose intervals the bucket would grant again.</summary>
    private int CountUnknownSlots(IWorkSlots slots, long now)
    {
        if (_slots.Count == 0)
        {
            return 0;
        }

        var next = slots.Peek(now);
        var firstUnknown = (next.IsAllowed ? next.Grant.ValidAt : Ticks.Add(now, next.ResetAfterTicks)) - _spec.IntervalTicks + RoundingTicks;
        return _slots.Last < firstUnknown ? 0 : _slots.Count - _slots.CountBefore(firstUnknown);
    }

    /// <summary>Drops slots that are too old, and takes new ones until every waiting item has one.</summary>
    /// <returns>The time until the next slot is available, if one could not be taken.</returns>
    private long RefreshSlots(IWorkSlots slots, long now)
    {
        while (_slots.Count > 0 && Ticks.Add(_slots.First, _spec.IntervalTicks) < now)
        {
            _slots.RemoveFirst();
        }

        while (_slots.Count < Waiting)
        {
            var decision = slots.Take(now);
            if (!decision.IsAllowed)
            {
                return Math.Max(1, decision.RetryAfterTicks);
            }

            _slots.Add(decision.Grant.ValidAt);
        }

        return 0;
    }

    /// <summary>Moves the items that are too old for every slot that can still come to the dead letters.</summary>
    private void ExpireOld(long now)
    {
        if (_spec.MaxAgeTicks is null)
        {
            return;
        }

        var first = _isDelivering ? 1 : 0;
        while (_items.Count > first && ExpiresAt(first) <= now)
        {
            Expire(first, now);
        }
    }

    private long ExpiresAt(int place) => Ticks.Add(Ticks.Add(_items[place].LatestSlot(_spec.MaxAgeTicks), _spec.IntervalTicks), 1);

    private void Expire(int place, long now)
    {
        var item = _items[place];
        var reason = $"It was not delivered within the max-age of {Durations.Format(_spec.MaxAgeTicks!.Value)}.";
        Remove(place);
        item = item with { FailedAt = now, LastError = item.LastError is null ? reason : Cut($"{reason} Last attempt: {item.LastError}"), NotBefore = 0 };
        KeepFailed(WorkFailureKind.Expired, item, null);
        _counts.Expired++;
    }

    /// <summary>Makes sure that the owner is called when the oldest item expires, even if nothing else is due.</summary>
    private void WakeForTheOldest()
    {
        if (Waiting > 0 && _spec.MaxAgeTicks is not null)
        {
            WakeAt = Math.Min(WakeAt, ExpiresAt(_isDelivering ? 1 : 0));
        }
    }
}
