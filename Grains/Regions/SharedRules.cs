using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Grains.Regions;

/// <summary>Calculates with rules whose buckets are shared across regions.</summary>
internal static class SharedRules
{
    /// <summary>The rate at which a shared rule's buckets refill; null if no shared rule has this id.</summary>
    public static Rate? RateOf(RuleSet rules, string id) =>
        rules.IndexOfBuckets(id) is >= 0 and var index && rules.Rules[index] is { AcrossRegions: true, Limit: TokenBucketSpec { Bandwidths: [var bandwidth] } }
            ? bandwidth.Refill
            : null;

    /// <summary>Returns how many permits refill within a time, rounded up.</summary>
    /// <param name="rate">The rate at which the bucket refills.</param>
    /// <param name="ticks">The time until the bucket is full; less than 1 if it is full already.</param>
    public static long PermitsIn(Rate rate, long ticks)
    {
        // Int128, because the product of two longs can exceed 64 bits.
        var permits = ticks <= 0 ? 0 : (((Int128)ticks * rate.Permits) + rate.PeriodTicks - 1) / rate.PeriodTicks;
        return (long)Int128.Min(permits, Limits.MaxPermits);
    }
}
