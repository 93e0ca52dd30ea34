namespace Throttle.Core.Engine;

/// <summary>Estimates how much longer a silo's stop takes because of its buckets.</summary>
internal static class HandoverTime
{
    /// <summary>The estimate is about this many times as long as a stop in the benchmark "scaling".</summary>
    public const int Margin = 4;

    private const double BucketsPerSecond = 2_000;

    public static TimeSpan Of(long buckets) => TimeSpan.FromSeconds(buckets / BucketsPerSecond);
}
