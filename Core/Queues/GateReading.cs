using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>The state of the bucket of <see cref="Delivery.CountsAgainst"/>, by its last answer to a queue.</summary>
/// <param name="Limit">The limit that has answered.</param>
/// <param name="At">The instant of the question.</param>
/// <param name="Left">The permits that were left.</param>
/// <param name="MoreAt">The earliest instant of a further permit.</param>
internal sealed record GateReading(LimiterSpec Limit, long At, long Left, long MoreAt)
{
    // A waiting queue asks more often than this. An idle one would not notice a reset.
    private const long LifeTicks = 15 * Ticks.PerSecond;

    /// <returns>Null if the answer tells nothing about times.</returns>
    public static GateReading? Of(Decision answer, long askedAt, bool isPeek)
    {
        if (answer is not { Error: null, NeverFits: false, Rule.Limit: { } limit and not ConcurrencySpec })
        {
            return null;
        }

        if (!answer.IsAllowed)
        {
            return new(limit, askedAt, Left: 0, Ticks.Add(askedAt, answer.RetryAfter.Ticks));
        }

        var isReservedAhead = answer.Remaining == 0 && answer.ResetAfter.Ticks > limit.Quota.WindowTicks;
        if (limit is FixedWindowSpec && isReservedAhead)
        {
            // The permit was reserved in a later window, and the answer does not tell how full that is.
            return null;
        }

        // A peek answers as if it had taken its permit.
        var left = isPeek ? answer.Remaining + 1 : answer.Remaining;
        var missing = answer.Limit - answer.Remaining;
        var wait = limit switch
        {
            FixedWindowSpec => answer.ResetAfter.Ticks,
            { SteadyRates: [{ Permits: > 0 } rate] } when missing > 0 => answer.ResetAfter.Ticks - rate.TicksFor(missing - 1),
            _ => 0,
        };
        return new(limit, askedAt, left, Ticks.Add(askedAt, Math.Max(0, wait)));
    }

    /// <summary>Returns the earliest instant at which the last of so many attempts can pass; 0 if no delay is known.</summary>
    public long EarliestFor(int attempts, long now)
    {
        if (attempts <= Left || now - At > LifeTicks)
        {
            return 0;
        }

        var further = attempts - Left - 1;
        var ticks = Limit switch
        {
            FixedWindowSpec { Limit: > 0 } window => (Int128)(further / window.Limit) * window.Quota.WindowTicks,
            { SteadyRates: [{ Permits: > 0 } rate] } => (Int128)further * rate.PeriodTicks / rate.Permits,
            _ => 0,
        };
        return Ticks.Add(MoreAt, Ticks.Saturate(ticks));
    }
}
