using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Finds the first instant at which a bucket has room for a call, and afterwards for each of its bookings.</summary>
/// <remarks>It plays the future on a copy of the state, so it serves every algorithm.</remarks>
internal struct BookingSearch<TState>
    where TState : struct
{
    private readonly ILimiter<TState> _limiter;
    private readonly Bookings<TState> _bookings;

    // The state after the bookings before _next.
    private TState _state;
    private int _next;

    /// <param name="state">A copy of the state, which the search changes.</param>
    /// <param name="limiter">The limiter.</param>
    /// <param name="bookings">The bookings.</param>
    /// <param name="passed">The number of bookings that the state counts already.</param>
    public BookingSearch(TState state, ILimiter<TState> limiter, Bookings<TState> bookings, int passed = 0)
    {
        _state = state;
        _next = passed;
        _limiter = limiter;
        _bookings = bookings;
    }

    /// <summary>Like <see cref="Find"/>, but skips what earlier searches have played. It does not change the state.</summary>
    public static long FindByMarks(
        in TState state, ILimiter<TState> limiter, Bookings<TState> bookings, in Booking<TState> call, long now, out long freshAt)
    {
        var marks = bookings.MarksOf(state, limiter, now);
        var mark = marks.Find(call.Permits, call.At);
        var search = new BookingSearch<TState>(limiter.Clone(mark?.State ?? state), limiter, bookings, mark?.Passed ?? 0);
        var at = search.Find(call.Permits, Math.Max(call.At, mark?.At ?? 0), out freshAt);
        if (at != Ticks.Never)
        {
            var fullFrom = mark is not null && mark.Covers(call.Permits, call.At) ? mark.FullFrom : call.At;
            marks.Add(new(search._state, at, fullFrom, call.Permits, bookings.Version) { Passed = search._next });
        }

        return at;
    }

    /// <summary>Returns the first instant from <paramref name="from"/> on; <see cref="Ticks.Never"/> if there is none.</summary>
    /// <param name="permits">The permits of the call, 1 or more.</param>
    /// <param name="from">The earliest instant in ticks.</param>
    /// <param name="freshAt">The instant at which the call's permits would stop counting.</param>
    public long Find(long permits, long from, out long freshAt)
    {
        var call = new Booking<TState>(from, permits);
        while (call.At <= Ticks.MaxInstant)
        {
            PassBookings(call.At);
            var wait = call.WaitIn(_state, _limiter);
            var next = wait > 0 ? Ticks.Add(LatestOf(call.At), wait) : FindConflict(call);
            if (next == 0)
            {
                var then = _limiter.Peek(_state, permits, call.At, Ticks.Never);
                freshAt = Ticks.Add(call.At, then.ResetAfterTicks);
                return call.At;
            }

            call = call with { At = next };
        }

        freshAt = Ticks.Never;
        return Ticks.Never;
    }

    private void PassBookings(long until)
    {
        for (; _next < _bookings.Count && _bookings[_next].At <= until; _next++)
        {
            _bookings[_next].Charge(ref _state, _limiter, _bookings[_next].At);
        }
    }

    /// <summary>A limiter counts its waits from the latest instant that it has seen.</summary>
    private readonly long LatestOf(long instant) => Math.Max(instant, _limiter.Peek(_state, 0, instant).Grant.ValidAt);

    /// <summary>Returns the instant of the first booking that a call would delay; 0 if there is none.</summary>
    /// <remarks>A later call before that booking would delay it, too. A booking that lacks room in any case is no conflict.</remarks>
    private readonly long FindConflict(in Booking<TState> call)
    {
        if (_next == _bookings.Count)
        {
            return 0;
        }

        var without = _limiter.Clone(_state);
        var with = _limiter.Clone(_state);
        call.Charge(ref with, _limiter, call.At);
        for (var i = _next; i < _bookings.Count; i++)
        {
            ref readonly var booking = ref _bookings[i];
            if (_limiter.IsAtLeastAsStrict(without, with, booking.At))
            {
                return 0;
            }

            var wait = booking.WaitIn(with, _limiter);
            if (wait > 0 && wait > booking.WaitIn(without, _limiter))
            {
                return booking.At;
            }

            booking.Charge(ref with, _limiter, booking.At);
            booking.Charge(ref without, _limiter, booking.At);
        }

        return 0;
    }
}
