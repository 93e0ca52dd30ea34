using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>Lets the equal calls of a batch go one after the other, each at the first instant at which no rule refuses it.</summary>
internal static class EarliestSchedule
{
    /// <summary>Returns the instant at which the last caller goes, in ticks.</summary>
    public static long EndOf(WaitStory story, long start)
    {
        var cost = story.Callers[0].Request.Cost;
        var limits = story.Rules.Select(rule => rule.Limit).ToArray();
        var places = limits.OfType<ConcurrencySpec>().Select(limit => (int)(limit.Limit / cost)).DefaultIfEmpty(int.MaxValue).Min();
        var buckets = limits.Where(limit => limit is not ConcurrencySpec).Select(limit => Bucket.Create(limit, start)).ToList();
        var gone = new List<long>();
        var now = start;
        foreach (var caller in story.Callers)
        {
            now = gone.Count < places ? now : Math.Max(now, gone[^places] + caller.Works.Ticks);
            while (buckets.Select(bucket => bucket.Peek(cost, now).RetryAfterTicks).DefaultIfEmpty().Max() is > 0 and var wait)
            {
                now += wait;
            }

            buckets.ForEach(bucket => bucket.Acquire(cost, now));
            gone.Add(now);
        }

        return now;
    }
}
