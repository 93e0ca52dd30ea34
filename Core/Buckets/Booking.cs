using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Permits that are promised for an instant. The limiter is charged when that instant comes.</summary>
/// <param name="At">The instant of the charge, in ticks.</param>
/// <param name="Permits">The permits, 1 or more.</param>
/// <param name="Member">The limiter of the caller, if it is a member of a group; otherwise null.</param>
internal readonly record struct Booking<TState>(long At, long Permits, ILimiter<TState>? Member = null)
    where TState : struct
{
    /// <summary>The <see cref="Bookings{TState}.Version"/> that began with this booking.</summary>
    public long Version { get; init; }

    /// <summary>Returns the booking of a grant.</summary>
    public static Booking<TState> Of(in Grant grant, ILimiter<TState> limiter) =>
        new(grant.ValidAt - LeadOf(grant.Permits, limiter), grant.Permits, limiter is FairShare ? limiter : null);

    /// <summary>Returns how long before its instant a call is charged. A call beyond the capacity pays its debt before it goes.</summary>
    public static long LeadOf(long permits, ILimiter<TState> limiter) =>
        permits > limiter.Limit ? limiter.Peek(limiter.Create(0), permits, 0, Ticks.Never).DelayTicks : 0;

    /// <summary>Returns the ticks after <see cref="At"/> until a state has room for the permits.</summary>
    public long WaitIn(in TState state, ILimiter<TState> limiter)
    {
        // A call that runs into debt needs a full bucket.
        var needed = Math.Min(Permits, limiter.Limit);
        var answer = (Member ?? limiter).Peek(state, needed, At);
        return answer.NeverFits ? Ticks.Never : answer.RetryAfterTicks;
    }

    /// <summary>Takes the permits at their instant, even if an edit or a settlement has left no room for them.</summary>
    /// <remarks>The caller goes in any case. A reservation of later windows would lock out others long after it has gone.</remarks>
    public void Charge(ref TState state, ILimiter<TState> limiter, long now)
    {
        var lacksRoom = Member is null && !limiter.Peek(state, Math.Min(Permits, limiter.Limit), now).IsAllowed;
        if (lacksRoom && (limiter.TryCountNow(ref state, Permits, now) || limiter.TryCharge(ref state, Permits, now)))
        {
            return;
        }

        Reserve(ref state, limiter, now);
    }

    /// <summary>Takes the permits for the first instant with room, or else beyond the limit.</summary>
    public void Reserve(ref TState state, ILimiter<TState> limiter, long now)
    {
        var answer = (Member ?? limiter).Acquire(ref state, Permits, now, Ticks.Never);
        if (answer.IsAllowed || limiter.TryCharge(ref state, Permits, now))
        {
            return;
        }

        if (limiter is ICountingLimiter<TState> window)
        {
            window.TryCount(ref state, Permits, now);
        }
    }
}
