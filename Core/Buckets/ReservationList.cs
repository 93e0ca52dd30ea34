using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>The future reservations of one bucket, ordered by instant. The lock that guards the bucket guards this list, too.</summary>
internal sealed class ReservationList<TState>
    where TState : struct
{
    // Serving a longer line anew for each cancellation would stall the bucket.
    private const int MostServedAnew = 100;

    private Ring<Reservation<TState>> _items;

    // Whether a returned reservation may be in the list. While it is false, newcomers need not search for one.
    private bool _mayHaveFree;

    // No caller waits here for a later instant. A work queue has thousands of reservations and no caller, and must not search them at each call.
    private long _lastWaiterAt = -1;

    public int Count => _items.Count;

    public int WaiterCount
    {
        get
        {
            var count = 0;
            for (var i = 0; i < _items.Count; i++)
            {
                count += _items[i].Waiter is null ? 0 : 1;
            }

            return count;
        }
    }

    /// <summary>The earliest instant for which a caller waits here; <see cref="Ticks.Never"/> when nobody waits.</summary>
    public long NextDueAt => _items.Count > 0 && _items[0].Grant.ValidAt <= _lastWaiterAt && _items.FindIndex(r => r.Waiter is not null) is >= 0 and var place
        ? _items[place].Grant.ValidAt
        : Ticks.Never;

    /// <summary>
    /// Takes permits for a caller that may wait, and remembers the reservation. The list is created when there is a reservation, and
    /// becomes null when there is none.
    /// </summary>
    /// <param name="list">The bucket's reservations.</param>
    /// <param name="state">The bucket's state.</param>
    /// <param name="limiter">The bucket's limiter.</param>
    /// <param name="permits">The permits asked for.</param>
    /// <param name="now">The current time.</param>
    /// <param name="maxWaitTicks">The longest acceptable wait.</param>
    /// <param name="waiter">The caller that waits here if the permits are granted for later; null when the caller waits elsewhere.</param>
    public static LimiterDecision Reserve(
        ref ReservationList<TState>? list,
        ref TState state,
        ILimiter<TState> limiter,
        long permits,
        long now,
        long maxWaitTicks,
        GrantWaiter? waiter)
    {
        if (list is not null)
        {
            list.CompleteDue(now);
            if (permits > 0 && list.TakeFree(permits, Ticks.Add(now, maxWaitTicks)) is { } free)
            {
                list.NoteWaiter(waiter, free.Grant.ValidAt);
                return TakeOver(free, state, limiter, now, waiter);
            }

            list = list.Count > 0 ? list : null;
        }

        var before = limiter.Copy(state);
        var decision = limiter.Acquire(ref state, permits, now, maxWaitTicks);
        if (decision.DelayTicks > 0)
        {
            waiter?.MoveUp(decision.Grant.ValidAt);
            list ??= new();
            list.Add(new(decision.Grant, before, waiter));
        }

        return decision;
    }

    /// <summary>Remembers a reservation that a pause has delayed. Asking the limiter again would not give the same instant.</summary>
    public void AddFixed(in Grant grant, in TState before, GrantWaiter? waiter)
    {
        waiter?.MoveUp(grant.ValidAt);
        Add(new(grant, before, waiter) { IsFixed = true, IsBeforeValid = false });
    }

    /// <summary>Returns a grant, whether or not its instant has come.</summary>
    /// <returns>Whether the permits could be returned.</returns>
    public bool Return(in Grant grant, ref TState state, ILimiter<TState> limiter, long now)
    {
        CompleteDue(now);
        if (grant.ValidAt > now && PlaceOf(grant) is >= 0 and var place)
        {
            Free(place, ref state, limiter, now);
            return true;
        }

        var isReturned = limiter.Return(ref state, grant, now);
        if (isReturned)
        {
            ForgetBefore();
        }

        return isReturned;
    }

    /// <summary>Whether a grant is a reservation whose holder waits elsewhere.</summary>
    public bool Contains(in Grant grant) => PlaceOf(grant) >= 0;

    /// <summary>Returns the instants in an interval, with both ends, for which callers elsewhere have reserved so many permits.</summary>
    public IEnumerable<long> InstantsOf(long permits, long from, long to)
    {
        for (var i = 0; i < _items.Count && _items[i].Grant.ValidAt <= to; i++)
        {
            if (_items[i] is { Waiter: null, IsReturned: false, Grant: var grant } && grant.Permits == permits && grant.ValidAt >= from)
            {
                yield return grant.ValidAt;
            }
        }
    }

    /// <summary>Removes one reservation for each of these instants, whose holder waits elsewhere. The permits stay taken.</summary>
    public void Forget(HashSet<long> instants)
    {
        var kept = default(Ring<Reservation<TState>>);
        for (var i = 0; i < _items.Count; i++)
        {
            if (_items[i] is { Waiter: not null } or { IsReturned: true } || !instants.Remove(_items[i].Grant.ValidAt))
            {
                kept.Add(_items[i]);
            }
        }

        _items = kept;
    }

    /// <summary>Returns the reservation of a caller that waited here and has left.</summary>
    /// <returns>Whether there was one. A reset forgets reservations.</returns>
    public bool Leave(GrantWaiter waiter, ref TState state, ILimiter<TState> limiter, long now)
    {
        var place = _items.FindIndex(r => r.Waiter == waiter);
        if (place >= 0)
        {
            Free(place, ref state, limiter, now);
        }

        return place >= 0;
    }

    /// <summary>The callers that wait here, ordered by instant.</summary>
    public IEnumerable<GrantWaiter> Waiters()
    {
        for (var i = 0; i < _items.Count; i++)
        {
            if (_items[i].Waiter is { } waiter)
            {
                yield return waiter;
            }
        }
    }

    /// <summary>Whether a caller waits here, or there is a future reservation that is held or can be taken.</summary>
    public bool HasAny(long now) => _items.FindIndex(r => r.Waiter is not null || r.Grant.ValidAt > now) >= 0;

    /// <summary>Returns the number of callers whose instants have not come yet.</summary>
    public int CountAfter(long now)
    {
        var count = 0;
        for (var i = 0; i < _items.Count; i++)
        {
            count += _items[i].Grant.ValidAt > now && !_items[i].IsReturned ? 1 : 0;
        }

        return count;
    }

    private void NoteWaiter(GrantWaiter? waiter, long at) => _lastWaiterAt = waiter is null ? _lastWaiterAt : Math.Max(_lastWaiterAt, at);

    private void Add(Reservation<TState> reservation)
    {
        NoteWaiter(reservation.Waiter, reservation.Grant.ValidAt);
        var place = _items.Count;
        while (place > 0 && _items[place - 1].Grant.ValidAt > reservation.Grant.ValidAt)
        {
            place--;
        }

        _items.Insert(place, reservation);
    }

    /// <summary>Removes the reservations that are due by <paramref name="now"/>, and serves their callers in order.</summary>
    public void CompleteDue(long now)
    {
        while (_items.Count > 0 && _items[0].Grant.ValidAt <= now)
        {
            _items[0].Waiter?.TryComplete();
            _items.RemoveFirst();
        }
    }

    /// <summary>Returns the index of a reservation whose holder waits elsewhere, or -1.</summary>
    private int PlaceOf(Grant grant) => _items.FindIndex(
        r => r.Waiter is null && !r.IsReturned && r.Grant.ValidAt == grant.ValidAt && r.Grant.Permits == grant.Permits);

    /// <summary>
    /// Takes a returned reservation of this many permits that is due by <paramref name="latest"/>; null when there is none.
    /// </summary>
    private Reservation<TState>? TakeFree(long permits, long latest)
    {
        if (!_mayHaveFree)
        {
            return null;
        }

        _mayHaveFree = false;
        for (var i = 0; i < _items.Count; i++)
        {
            var item = _items[i];
            _mayHaveFree |= item.IsReturned;
            if (item.IsReturned && item.Grant.Permits == permits && item.Grant.ValidAt <= latest)
            {
                item.IsReturned = false;
                return item;
            }
        }

        return null;
    }

    /// <summary>
    /// Adapts the list when the bucket's numbers change. Holders of reservations keep their instants. Returned reservations can no longer
    /// be taken. When the bucket is reset, all reservations are forgotten, and waiting callers are served by their timers.
    /// </summary>
    public void CarryOver(OnChange onChange, long now)
    {
        CompleteDue(now);
        var kept = default(Ring<Reservation<TState>>);
        for (var i = 0; i < _items.Count && onChange != OnChange.Reset; i++)
        {
            var reservation = _items[i];
            if (!reservation.IsReturned)
            {
                reservation.IsFixed = true;
                reservation.IsBeforeValid = false;
                reservation.IsWhole &= onChange != OnChange.Proportional;
                kept.Add(reservation);
            }
        }

        (_items, _mayHaveFree) = (kept, false);
    }

    /// <summary>
    /// Returns a reservation. If a few callers are behind it and all wait here, they are served again without it, and no permit is lost.
    /// Otherwise some rely on instants that they were told, were served under other numbers, or are too many. Then callers here move up
    /// to earlier reservations of the same size. A reservation that stays free can be taken by newcomers until its instant. Its permits go
    /// back to the bucket when no reservation is behind it.
    /// </summary>
    private void Free(int place, ref TState state, ILimiter<TState> limiter, long now)
    {
        _items[place].IsReturned = true;
        _items[place].Waiter = null;
        _mayHaveFree = true;
        var areFew = _items.Count - place <= MostServedAnew;
        if (areFew && _items.FindIndex(r => (r.Waiter is null && !r.IsReturned) || r.IsFixed, place) < 0)
        {
            ServeAnew(place, ref state, limiter, now);
        }
        else
        {
            MoveUp(place);
        }

        TakeBack(ref state, limiter, now);
    }

    /// <summary>Takes the charges of the future reservations off a level, and removes them from the list.</summary>
    /// <returns>Those that callers still hold.</returns>
    public List<Reservation<TState>> Uncharge(ref TState state, ILimiter<TState> limiter, long now)
    {
        CompleteDue(now);

        // After a pause, the state has seen later instants. It cannot go back before them.
        var from = Math.Max(now + 1, limiter.Peek(state, 0, now).Grant.ValidAt);
        List<Reservation<TState>> future = [];
        while (Count > 0 && Booking<TState>.Of(_items[Count - 1].Grant, limiter).At >= from)
        {
            future.Add(_items[Count - 1]);
            _items.RemoveAt(Count - 1);
        }

        // A fast bandwidth overflows while a caller waits for a slow one. Giving the permits back would not undo that.
        var isExact = future.TrueForAll(item => item.IsBeforeValid);
        foreach (var item in future.Where(item => item.IsWhole || !item.IsReturned))
        {
            if (isExact)
            {
                limiter.UndoNewest(ref state, item.Before, item.Grant, now);
            }
            else
            {
                limiter.TryCharge(ref state, -item.Grant.Permits, now);
            }
        }

        future.RemoveAll(item => item.IsReturned);
        future.Reverse();
        return future;
    }

    /// <summary>Keeps all reservations at their instants. Serving them anew could put one on the instant of a booking.</summary>
    public void Fix()
    {
        for (var i = 0; i < _items.Count; i++)
        {
            _items[i].IsFixed = true;
        }
    }

    /// <summary>Marks the saved states from an index on as invalid, because permits below them were returned or charged.</summary>
    public void ForgetBefore(int place = 0)
    {
        for (var i = place; i < _items.Count; i++)
        {
            _items[i].IsBeforeValid = false;
        }
    }

    private static LimiterDecision TakeOver(
        Reservation<TState> free, in TState state, ILimiter<TState> limiter, long now, GrantWaiter? waiter)
    {
        free.Waiter = waiter;
        waiter?.MoveUp(free.Grant.ValidAt);
        var present = limiter.Peek(state, 0, now);
        return LimiterDecision.Allowed(
            present.Limit, present.Remaining, free.Grant.ValidAt - now, present.ResetAfterTicks, free.Grant);
    }

    private void ServeAnew(int place, ref TState state, ILimiter<TState> limiter, long now)
    {
        var waiting = new Stack<Reservation<TState>>();
        for (var i = _items.Count - 1; i >= place; i--)
        {
            if (_items[i].Waiter is not null)
            {
                waiting.Push(_items[i]);
            }

            Undo(_items[i], isNewest: true, ref state, limiter, now);
            _items.RemoveAt(i);
        }

        foreach (var reservation in waiting)
        {
            var before = limiter.Copy(state);
            var decision = limiter.Acquire(ref state, reservation.Grant.Permits, now, Ticks.Never);

            // If some permits could not be returned, the new instant may be later. The caller then keeps the instant that it was told.
            var isAnew = decision.IsAllowed && decision.Grant.ValidAt <= reservation.Grant.ValidAt;
            var grant = isAnew ? decision.Grant : reservation.Grant;
            if (grant.ValidAt <= now)
            {
                reservation.Waiter!.CompleteAt(grant.ValidAt);
            }
            else
            {
                reservation.Waiter!.MoveUp(grant.ValidAt);
                Add(new(grant, before, reservation.Waiter) { IsFixed = !isAnew, IsWhole = isAnew });
            }
        }
    }

    private static bool Undo(Reservation<TState> item, bool isNewest, ref TState state, ILimiter<TState> limiter, long now) =>
        isNewest && item.IsBeforeValid
            ? limiter.UndoNewest(ref state, item.Before, item.Grant, now)
            : limiter.Return(ref state, item.Grant, now);

    private void MoveUp(int place)
    {
        for (var i = place + 1; i < _items.Count; i++)
        {
            var (free, waiting) = (_items[place], _items[i]);
            if (waiting.Waiter is { } waiter && waiting.Grant.Permits == free.Grant.Permits)
            {
                (free.Waiter, free.IsReturned) = (waiter, false);
                (waiting.Waiter, waiting.IsReturned) = (null, true);
                waiter.MoveUp(free.Grant.ValidAt);
                place = i;
            }
        }
    }

    private void TakeBack(ref TState state, ILimiter<TState> limiter, long now)
    {
        var isNewest = true;
        for (var i = _items.Count - 1; i >= 0; i--)
        {
            if (!_items[i].IsReturned || !_items[i].IsWhole || !Undo(_items[i], isNewest, ref state, limiter, now))
            {
                isNewest = false;
                continue;
            }

            _items.RemoveAt(i);
            ForgetBefore(i);
        }
    }
}
