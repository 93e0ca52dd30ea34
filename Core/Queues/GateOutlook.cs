using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>The certain delays by the rule of <see cref="Delivery.CountsAgainst"/>. Other users of that rule can add to them.</summary>
/// <param name="ClosedUntil">The instant before which it refuses; 0 if none is known.</param>
/// <param name="Limit">The limit that each attempt takes a permit from; null if none is known.</param>
internal readonly record struct GateOutlook(long ClosedUntil, LimiterSpec? Limit)
{
    /// <summary>Returns the ticks that so many attempts take at least, even if the bucket is full.</summary>
    public long LeastTicksFor(int attempts)
    {
        if (Limit?.Quota is not { Permits: > 0 } quota || attempts <= quota.Permits)
        {
            return 0;
        }

        var furtherQuotas = (attempts - 1) / quota.Permits;
        var ticks = Limit switch
        {
            TokenBucketSpec or GcraSpec or LeakyBucketSpec or SlidingWindowSpec =>
                (attempts - quota.Permits) * quota.WindowTicks / quota.Permits,
            SlidingLogSpec => furtherQuotas * quota.WindowTicks,

            // The next window can begin in the next moment.
            FixedWindowSpec => (furtherQuotas - 1) * quota.WindowTicks,
            _ => 0,
        };
        return Ticks.Saturate(ticks);
    }
}
