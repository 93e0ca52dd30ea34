namespace Throttle.Core.Engine;

/// <summary>Estimates how much longer a silo's stop takes because of its buckets.</summary>
internal static class HandoverTime
{
    // About a quarter of the rate in the benchmark "scaling".
    private const double BucketsPerSecond = 2_000;

    public static TimeSpan Of(long buckets) => TimeSpan.FromSeconds(buckets / BucketsPerSecond);
}
