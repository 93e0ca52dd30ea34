using System.ComponentModel;
using System.Numerics;

namespace Throttle.Core.Usage;

/// <summary>
/// The buckets of a latency histogram. Their width grows with the latency: there are four from each power of two to the next one, so a
/// percentile is too high by at most a quarter.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Latencies
{
    /// <summary>The number of buckets. The last one also has all longer latencies.</summary>
    public const int Buckets = 4 * (LastPower - FirstPower);

    // 2^6 = 64 ns to 2^37 = 137 s.
    private const int FirstPower = 6;
    private const int LastPower = 37;

    /// <summary>Returns a percentile in nanoseconds; null without any latency.</summary>
    /// <param name="counts">The number of latencies in each bucket.</param>
    /// <param name="share">The share of latencies that are not longer, above 0 to 1.</param>
    public static long? Percentile(IReadOnlyList<long> counts, double share)
    {
        ArgumentNullException.ThrowIfNull(counts);
        var left = Math.Ceiling(counts.Sum() * share);
        for (var i = 0; i < counts.Count && left > 0; i++)
        {
            left -= counts[i];
            if (left <= 0)
            {
                return EndOf(i);
            }
        }

        return null;
    }

    /// <summary>Returns the bucket of a latency in nanoseconds.</summary>
    internal static int BucketOf(long nanoseconds)
    {
        var latency = (ulong)Math.Max(1L << FirstPower, nanoseconds);
        var power = BitOperations.Log2(latency);
        return Math.Min(Buckets - 1, (4 * (power - FirstPower)) + (int)((latency >> (power - 2)) & 3));
    }

    /// <summary>Returns the end of a bucket in nanoseconds.</summary>
    private static long EndOf(int bucket) => (5L + (bucket & 3)) << ((bucket >> 2) + FirstPower - 2);
}
