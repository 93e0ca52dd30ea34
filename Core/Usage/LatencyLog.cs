using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Usage;

/// <summary>The latencies of one kind of operation in the last 24 hours, and whether they succeeded. Safe from any thread.</summary>
/// <param name="clock">The clock that tells when an operation ended.</param>
/// <param name="time">Measures how long operations take.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LatencyLog(MonotonicClock clock, TimeProvider time)
{
    private const int Kinds = 2;
    private const int NanosecondsPerSecond = 1_000_000_000;

    private readonly Lock _gate = new();

    // One slot more than is shown, because the present one is not complete.
    private readonly SlotRing _seconds = new((int)SeriesQuery.MostSeconds.TotalSeconds + 1, Kinds * Latencies.Buckets);
    private readonly SlotRing _minutes = new((int)SeriesQuery.MostMinutes.TotalMinutes + 1, Kinds * Latencies.Buckets);

    /// <summary>Returns the present timestamp, for <see cref="End"/>.</summary>
    public long Start() => time.GetTimestamp();

    /// <summary>Notes an operation that has ended.</summary>
    /// <param name="startedAt">The result of <see cref="Start"/>.</param>
    /// <param name="isSuccess">Whether the operation succeeded.</param>
    /// <returns>How long it took, in nanoseconds.</returns>
    public long End(long startedAt, bool isSuccess)
    {
        var nanoseconds = (long)((Int128)(time.GetTimestamp() - startedAt) * NanosecondsPerSecond / time.TimestampFrequency);
        var column = Latencies.BucketOf(nanoseconds) + (isSuccess ? 0 : Latencies.Buckets);
        var second = clock.Now / Ticks.PerSecond;
        lock (_gate)
        {
            _seconds.Add(second, column, 1);
            _minutes.Add(second / 60, column, 1);
        }

        return nanoseconds;
    }

    /// <summary>Returns the number of operations in a time, as counts for the buckets of <see cref="Latencies"/>.</summary>
    public long[] Read(SeriesQuery query, bool isSuccess)
    {
        ArgumentNullException.ThrowIfNull(query);
        var counts = new long[Latencies.Buckets];
        lock (_gate)
        {
            var ring = query.SlotSeconds == 1 ? _seconds : _minutes;
            for (var slot = query.First; slot < query.First + query.Count; slot++)
            {
                for (var i = 0; i < counts.Length; i++)
                {
                    counts[i] += ring[slot, i + (isSuccess ? 0 : counts.Length)];
                }
            }
        }

        return counts;
    }
}
