using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// The parts of a bucket that few buckets need: waiting callers, reservations, bookings and prefetched permits. The object exists
/// only while it holds any of them.
/// </summary>
internal sealed class Waiting<TState>
    where TState : struct
{
    private const int OwnBytes = 500;
    private const int ReservationBytes = 150;

    private ReservationList<TState>? _reservations;
    private Bookings<TState>? _bookings;
    private WaiterQueue? _detached;
    private LeaseLine? _line;
    private PrefetchedPermits? _prefetched;

    /// <summary>Callers that wait for an instant without a reservation: they have a booking, or the bucket has forgotten them.</summary>
    public WaiterQueue? Detached
    {
        get => _detached is { Count: > 0 } ? _detached : null;
        private set => _detached = value;
    }

    /// <summary>Permits that were granted for future instants.</summary>
    public ReservationList<TState>? Reservations
    {
        get => _reservations is { Count: > 0 } ? _reservations : null;
        set => _reservations = value;
    }

    /// <summary>Permits that are promised for future instants, and not charged yet.</summary>
    public Bookings<TState>? Bookings
    {
        get => _bookings is { Count: > 0 } ? _bookings : null;
        set => _bookings = value;
    }

    /// <summary>Callers that wait in line for a lease.</summary>
    public LeaseLine? Line
    {
        get => _line is { Count: > 0 } ? _line : null;
        set => _line = value;
    }

    /// <summary>Permits that clients have taken ahead and may still use.</summary>
    public PrefetchedPermits? Prefetched
    {
        get => _prefetched is { IsEmpty: false } ? _prefetched : null;
        set => _prefetched = value;
    }

    public bool IsEmpty => Detached is null && Reservations is null && Bookings is null && Line is null && Prefetched is null;

    /// <summary>An estimate of the memory, without the waiting callers, which the number of open calls bounds.</summary>
    public long Bytes => IsEmpty ? 0 : OwnBytes + ((Reservations?.Count ?? 0) * ReservationBytes) + (Bookings?.Bytes ?? 0);

    /// <summary>The number of waiting callers.</summary>
    public int Count => (Detached?.Count ?? 0) + (Reservations?.WaiterCount ?? 0) + (Line?.Count ?? 0);

    /// <summary>The next instant at which a caller, a booking or an expiry is due; <see cref="Ticks.Never"/> for none.</summary>
    public long NextDueAt => Math.Min(
        Math.Min(Prefetched?.NextExpiryAt ?? Ticks.Never, Bookings?[0].At ?? Ticks.Never),
        Math.Min(
            Math.Min(Detached?.NextDueAt ?? Ticks.Never, Reservations?.NextDueAt ?? Ticks.Never),
            Math.Min(Line?.NextLeaseAt ?? Ticks.Never, Line?.NextDeadlineAt ?? Ticks.Never)));

    /// <summary>Creates what a bucket keeps that replaces one of another algorithm; null if that is nothing.</summary>
    public static Waiting<TState>? Of(WaiterQueue? kept) => kept is { Count: > 0 } ? new() { Detached = kept } : null;

    /// <summary>Returns a copy of what the state does not count yet: the bookings and the prefetched permits; null if there are none.</summary>
    public Waiting<TState>? CopyPromises() =>
        Bookings is null && Prefetched is null ? null : new() { Bookings = Bookings?.Copy(), Prefetched = Prefetched?.Copy() };

    /// <summary>Brings a state up to date with the bookings that are due, and with the prefetched permits.</summary>
    public void Settle(ref TState state, ILimiter<TState> limiter, long now)
    {
        while (Bookings is { } bookings && bookings[0].At <= now)
        {
            var at = bookings[0].At;
            Prefetched?.Settle(ref state, limiter, at);
            bookings.ChargeDue(ref state, limiter, at);
            Reservations?.ForgetBefore();
        }

        Prefetched?.Settle(ref state, limiter, now);
    }

    /// <summary>Books the permits of an allowed answer.</summary>
    /// <param name="allowed">The answer.</param>
    /// <param name="limiter">The limiter of the caller.</param>
    /// <param name="waiter">The caller, if it waits here.</param>
    /// <param name="now">The current time in ticks.</param>
    public void Book(in LimiterDecision allowed, ILimiter<TState> limiter, GrantWaiter? waiter, long now)
    {
        Reservations?.Fix();
        AddBooking(allowed.Grant, limiter, waiter, freshAt: Ticks.Add(now, allowed.ResetAfterTicks));
    }

    /// <summary>Turns the reservations of a level into bookings, so that it shows the permits that are there now.</summary>
    public void BookReservations(ref TState state, ILimiter<TState> limiter, long now)
    {
        if (Reservations is not { } reservations)
        {
            return;
        }

        var freshAt = Ticks.Add(now, limiter.Peek(state, 0, now).ResetAfterTicks);
        foreach (var held in reservations.Uncharge(ref state, limiter, now))
        {
            AddBooking(held.Grant, limiter, held.Waiter, Math.Max(freshAt, held.Grant.ValidAt));
        }

        reservations.Fix();
        reservations.ForgetBefore();
    }

    /// <summary>Returns the reserved or booked instant that a refund means; null if there is none.</summary>
    /// <remarks>JSON numbers round an instant. And a decision names the latest of its instants, which differ by a message's time.</remarks>
    public long? FindInstant(Grant grant, ILimiter<TState> limiter)
    {
        var from = grant.ValidAt - (100 * TimeSpan.TicksPerMillisecond);
        var to = grant.ValidAt + TimeSpan.TicksPerMillisecond;
        var lead = Booking<TState>.LeadOf(grant.Permits, limiter);
        var booked = Bookings?.InstantsOf(grant.Permits, from - lead, to - lead).Select(at => at + lead) ?? [];
        var reserved = Reservations?.InstantsOf(grant.Permits, from, to) ?? [];
        return booked.Concat(reserved).OrderBy(at => Math.Abs(at - grant.ValidAt)).Cast<long?>().FirstOrDefault();
    }

    /// <summary>Serves the callers whose instants have come, in order.</summary>
    public void CompleteDue(long now)
    {
        Detached?.CompleteDue(now);
        Reservations?.CompleteDue(now);
    }

    /// <summary>Forgets all reservations and bookings, at a reset or a removal. Waiting callers keep their instants.</summary>
    public void ForgetReservations(long now)
    {
        Detached = DetachWaiters(now);
        Reservations = null;
        Bookings = null;
    }

    /// <summary>Returns all callers that wait for an instant; null when there are none.</summary>
    public WaiterQueue? DetachWaiters(long now)
    {
        CompleteDue(now);
        var kept = Detached;
        foreach (var waiter in Reservations?.Waiters() ?? [])
        {
            kept ??= new();
            kept.Add(waiter);
        }

        return kept;
    }

    /// <summary>Ends the bucket. Callers in line are told to ask again, and callers that wait for an instant keep it.</summary>
    public void End(long now)
    {
        ForgetReservations(now);
        Line?.End();
        Prefetched = null;
    }

    private void AddBooking(in Grant grant, ILimiter<TState> limiter, GrantWaiter? waiter, long freshAt)
    {
        _bookings = Bookings ?? new();
        _bookings.Add(Booking<TState>.Of(grant, limiter), freshAt);
        if (waiter is not null)
        {
            waiter.MoveUp(grant.ValidAt);
            _detached ??= new();
            _detached.Add(waiter);
        }
    }
}
