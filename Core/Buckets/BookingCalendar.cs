using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Answers one call to a bucket that has bookings, or that is asked for a later instant than it needs itself.</summary>
internal readonly ref struct BookingCalendar<TState>
    where TState : struct
{
    private static readonly Bookings<TState> NoBookings = new();

    private readonly ref TState _state;
    private readonly SharedLimiter.With<TState> _shared;
    private readonly Waiting<TState>? _waiting;
    private readonly long _now;

    public BookingCalendar(ref TState state, SharedLimiter.With<TState> shared, Waiting<TState>? waiting, long now)
    {
        _state = ref state;
        _shared = shared;
        _waiting = waiting;
        _now = now;
    }

    private ILimiter<TState> Limiter => _shared.Limiter;

    private Bookings<TState> Bookings => _waiting?.Bookings ?? NoBookings;

    /// <summary>Returns the state of the bucket. Permits that are booked within its period count as taken.</summary>
    public LimiterDecision Show()
    {
        var present = Limiter.Peek(_state, 0, _now);
        var booked = Bookings.PermitsBefore(Ticks.Add(_now, _shared.Spec.RefillTicks));
        var remaining = Math.Max(0, present.Remaining - booked);
        var resetAfter = Math.Max(present.ResetAfterTicks, Bookings.FreshAt - _now);
        return LimiterDecision.Allowed(present.Limit, remaining, 0, resetAfter, present.Grant);
    }

    /// <summary>Returns the answer to a call, and takes nothing.</summary>
    /// <param name="permits">1 or more.</param>
    /// <param name="notBeforeTicks">The shortest delay.</param>
    /// <param name="maxWaitTicks">The longest delay.</param>
    public LimiterDecision Peek(long permits, long notBeforeTicks, long maxWaitTicks)
    {
        var level = Show();
        if (Limiter.Peek(_state, permits, _now, maxWaitTicks).NeverFits)
        {
            return LimiterDecision.TooLarge(level.Limit, level.Remaining, level.ResetAfterTicks);
        }

        var lead = Booking<TState>.LeadOf(permits, Limiter);
        var from = Ticks.Add(_now, Math.Max(notBeforeTicks, lead));
        var at = Ticks.Add(FindWithSpare(permits, from - lead, out var freshAt), lead);
        var wait = at == Ticks.Never ? Ticks.Never : at - _now;
        var retry = at > from && at <= Ticks.MaxInstant ? RetryInsteadOf(at, maxWaitTicks) : 0;
        if (retry > 0 || wait > maxWaitTicks || at > Ticks.MaxInstant)
        {
            // A queue tells when a caller could join it. One that names an instant must learn the next free one.
            retry = retry > 0 && notBeforeTicks == 0 ? retry : wait;
            return LimiterDecision.Refused(level.Limit, Math.Min(level.Remaining, permits - 1), retry, level.ResetAfterTicks);
        }

        var expiresAt = wait > 0 && Limiter is ISpacedLimiter<TState> spaced ? Ticks.Add(at, spaced.GraceTicks) : Ticks.Never;
        var remaining = Math.Max(0, level.Remaining - permits);
        var resetAfter = Math.Max(level.ResetAfterTicks, freshAt - _now);
        return LimiterDecision.Allowed(level.Limit, remaining, wait, resetAfter, new(permits, at, expiresAt));
    }

    /// <summary>Takes the permits of an allowed answer at once, if that is the same as at their instant.</summary>
    /// <returns>False if they need a booking.</returns>
    public bool TryTake(in LimiterDecision allowed)
    {
        var permits = allowed.Grant.Permits;
        if (allowed.DelayTicks > 0 && !IsInPresentWindow(permits, allowed.DelayTicks))
        {
            return false;
        }

        new Booking<TState>(_now, permits).Charge(ref _state, Limiter, _now);
        return true;
    }

    /// <summary>Lets the limiter see a call that it refuses itself. A fair share follows the demand of its members.</summary>
    public void NoteRefusal(long permits)
    {
        if (!Limiter.Peek(_state, permits, _now).IsAllowed)
        {
            Limiter.Acquire(ref _state, permits, _now);
        }
    }

    private bool IsInPresentWindow(long permits, long delayTicks) =>
        Limiter is FixedWindow or BillingWindow
        && delayTicks < Limiter.Peek(_state, permits, _now).ResetAfterTicks
        && Find(permits, _now, out _) == _now;

    private long RetryInsteadOf(long at, long maxWaitTicks)
    {
        var ahead = Bookings.CountUpTo(at) + (_waiting?.Reservations?.CountAfter(_now) ?? 0);
        return Limiter.RetryInsteadOf(at - _now, maxWaitTicks, ahead);
    }

    /// <summary>Leaves refunded permits in the bucket, if a call must wait behind others in any case.</summary>
    /// <remarks>
    /// Most refunds are smaller than a call. If the last caller in line booked them, the bucket would have to store them until that
    /// caller's instant, and would overflow. Refunds that nobody books add up, and soon let a new call go at once.
    /// </remarks>
    private long FindWithSpare(long permits, long from, out long freshAt)
    {
        var at = Find(permits, from, out freshAt);
        var spare = Math.Min(Bookings.Refunded, Math.Min(permits - 1, Limiter.Limit - permits));
        var isBehind = spare > 0 && at >= Bookings[0].At && Limiter is not FairShare;
        return isBehind ? Find(permits + spare, at, out freshAt) : at;
    }

    private long Find(long permits, long from, out long freshAt)
    {
        // Permits that are there now for everybody are there in any order. That does not hold for a share, or for a gap between slots.
        var isPlenty = _waiting?.Prefetched is null && Limiter is not (FairShare or Spacing)
            && Limiter.Peek(_state, 0, _now).Remaining >= Bookings.Permits + permits;
        if (isPlenty)
        {
            freshAt = Ticks.Add(from, Limiter.Peek(_state, permits, from).ResetAfterTicks);
            return from;
        }

        if (_waiting is { Prefetched: null, Bookings: { } bookings })
        {
            return BookingSearch<TState>.FindByMarks(_state, Limiter, bookings, new(from, permits), _now, out freshAt);
        }

        var state = Limiter.Clone(_state);
        _waiting?.Prefetched?.LeaveRoom(ref state, Limiter);
        return new BookingSearch<TState>(state, Limiter, Bookings).Find(permits, from, out freshAt);
    }
}
