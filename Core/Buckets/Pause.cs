using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Refuses the callers of a bucket until an instant, and then lets those that may wait go one after the other. It takes no permits.</summary>
/// <param name="Until">The instant before which no permit may be used, in ticks.</param>
/// <param name="NextAt">The earliest instant for the next caller, in ticks; not before <paramref name="Until"/>.</param>
/// <param name="IntervalTicks">The time that each permit of a waiting caller keeps the next caller back; 0 lets all go together.</param>
internal sealed record Pause(long Until, long NextAt, long IntervalTicks)
{
    /// <summary>The longest pause that one call can cause.</summary>
    public const long LongestTicks = TimeSpan.TicksPerHour;

    /// <summary>A call with this wait takes only permits that are free now. But it takes a turn, unlike a call without a wait.</summary>
    public const long ShortestWaitTicks = 1;

    // The callers come back together just after the end, some of them by a Retry-After that was rounded up to a whole second.
    private const long ArrivalTicks = 2 * Ticks.PerSecond;

    /// <summary>The instant from which the pause has no effect any more, in ticks.</summary>
    public long EndsAt => IntervalTicks == 0 ? Until : Math.Max(NextAt, Ticks.Add(Until, ArrivalTicks));

    /// <summary>
    /// Returns the time in which a limit refills one permit; 0 if its period is longer than a minute. The average rate of a daily quota would
    /// hold callers back whose permits are there.
    /// </summary>
    public static long IntervalOf(LimiterSpec limit)
    {
        var rates = limit switch
        {
            SpacingSpec or QueueSpec => [],
            { SteadyRates: [_, ..] steady } => steady,
            FairShareSpec shared => [shared.Rate],
            { Quota: { IsConcurrent: false, Permits: > 0 } quota } => [new(quota.Permits, (long)Int128.Min(quota.WindowTicks, Ticks.Never))],
            _ => [],
        };
        return rates.Where(rate => rate.PeriodTicks <= TimeSpan.TicksPerMinute).Select(rate => rate.PeriodTicks / rate.Permits).DefaultIfEmpty().Min();
    }

    /// <summary>Returns the pause after a waiting caller was granted permits.</summary>
    public Pause After(in Grant grant) => IntervalTicks == 0 ? this : this with { NextAt = Math.Max(NextAt, EndOf(grant)) };

    /// <summary>Returns the pause after a grant came back. Only the last turn becomes free, because later callers rely on theirs.</summary>
    public Pause Without(in Grant grant) => grant.ValidAt >= Until && EndOf(grant) == NextAt ? this with { NextAt = grant.ValidAt } : this;

    private long EndOf(in Grant grant) => Ticks.Add(grant.ValidAt, (long)Int128.Min((Int128)grant.Permits * IntervalTicks, TimeSpan.TicksPerMinute));
}
