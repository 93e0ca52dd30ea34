using System.ComponentModel;

namespace Throttle.Core.Time;

/// <summary>
/// Computes the delays between attempts. They double, with a random variation of up to a half. Safe from any number of threads.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Backoff(int seed)
{
    private readonly Random _random = new(seed);

    /// <summary>Returns the delay after a number of failed attempts.</summary>
    /// <param name="failed">The number of failed attempts, 1 or more.</param>
    /// <param name="firstTicks">The delay after the first one, in ticks, before the variation; at least 1.</param>
    /// <param name="longestTicks">The maximum delay, before the variation.</param>
    /// <returns>The delay in ticks, at least 1.</returns>
    public long After(int failed, long firstTicks, long longestTicks)
    {
        var interval = Math.Min(longestTicks, Ticks.Saturate((Int128)firstTicks << Math.Min(failed - 1, 62)));
        lock (_random)
        {
            return Math.Max(1, (interval / 2) + _random.NextInt64(interval));
        }
    }
}
