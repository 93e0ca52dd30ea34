using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>How long after its instant a caller still counts as punctual for a limit.</summary>
internal static class LateTolerance
{
    // Asking again can cost a caller a period of its rule, which must be in proportion to the harm.
    private const int PartsOfPeriod = 10;

    /// <summary>Returns the tolerance of a quota, in ticks.</summary>
    public static long Of(in Quota quota) => Ticks.Saturate(quota.WindowTicks / PartsOfPeriod);

    /// <summary>Returns the tolerance of one level, in ticks.</summary>
    public static long Of(in SteadyRate rate) => Ticks.Saturate(rate.Full / rate.UnitsPerTick / PartsOfPeriod);
}
