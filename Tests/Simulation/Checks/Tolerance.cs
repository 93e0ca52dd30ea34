using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>How exactly the silos agree on the time, if the clocks of their machines differ or stood still, or if messages were late.</summary>
internal static class Tolerance
{
    // A server follows its machine's clock, which may itself be a little fast, by at most 0.05 % of the time.
    private const long MostSlew = 1000;

    // If silos that start together differ by less than this, they approach each other slowly.
    private const long MostDifference = TimeSpan.TicksPerSecond / 10;

    // A silo whose clock has stood still catches up within this time.
    private const long LongestDelay = 15 * TimeSpan.TicksPerSecond;

    /// <summary>Returns the longest time that an interval may have on the clocks of the silos.</summary>
    public static long Of(Cluster cluster, long begin, long end)
    {
        var length = end - begin;
        if (cluster is { MostClockOffset: 0, Network.WasLate: false, Freezes.Count: 0 })
        {
            return length;
        }

        // Buckets that leave the silo in the meantime gain the time for which its clock has stood still.
        var stopped = cluster.Freezes.Where(freeze => freeze.Until <= end && freeze.Until + LongestDelay >= begin).Sum(freeze => freeze.For);

        // A silo that starts without reaching another one takes the time from its machine.
        var ahead = cluster.ColdStarts.Where(start => start.Instants.Exists(at => at >= begin && at <= end)).Sum(start => Math.Max(0, start.Ahead));
        return length + (length / MostSlew) + MostDifference + stopped + ahead;
    }
}
