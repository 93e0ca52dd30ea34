namespace Throttle.Core.Limiters;

/// <summary>How many permits a limit allows in which time, as in the header field <c>RateLimit-Policy</c>.</summary>
/// <param name="Permits">The permits in a window, or the most at one time.</param>
/// <param name="WindowTicks">The time in which that many permits come back, in ticks, rounded up; 0 when no time applies.</param>
/// <param name="IsConcurrent">Whether the limit counts calls that run at the same time.</param>
public readonly record struct Quota(long Permits, Int128 WindowTicks, bool IsConcurrent = false)
{
    /// <summary>Creates the quota of a bucket that holds this many permits and fills at a rate.</summary>
    public static Quota OfFill(long permits, Rate rate) =>
        new(permits, (((Int128)permits * rate.PeriodTicks) + rate.Permits - 1) / rate.Permits);
}
