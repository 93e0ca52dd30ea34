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
        // A window or a refill can begin in the next moment, and then gives a second quota.
        var quotasAtOnce = Limit switch
        {
            SlidingLogSpec or GcraSpec => 1,
            TokenBucketSpec or FixedWindowSpec or SlidingWindowSpec => 2,
            _ => 0,
        };
        if (quotasAtOnce == 0 || Limit!.Quota is not { Permits: > 0 } quota)
        {
            return 0;
        }

        var delayed = Math.Max(0, attempts - (quotasAtOnce * quota.Permits));
        return Ticks.Saturate(delayed * quota.WindowTicks / quota.Permits);
    }
}
