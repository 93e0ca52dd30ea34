using Throttle.Core.Limiters;

namespace Throttle.Core.Queues;

/// <summary>Averages the last durations of something. Safe for concurrent use.</summary>
internal sealed class RecentTimes
{
    private const int MostSamples = 16;

    private readonly Lock _lock = new();
    private Ring<long> _samples;

    /// <summary>The mean in ticks without the longest one, so that a cold start counts for nothing; null with fewer than two.</summary>
    public long? Mean
    {
        get
        {
            lock (_lock)
            {
                var sum = 0L;
                var longest = 0L;
                for (var place = 0; place < _samples.Count; place++)
                {
                    sum += _samples[place];
                    longest = Math.Max(longest, _samples[place]);
                }

                return _samples.Count < 2 ? null : (sum - longest) / (_samples.Count - 1);
            }
        }
    }

    public void Add(long ticks)
    {
        lock (_lock)
        {
            if (_samples.Count == MostSamples)
            {
                _samples.RemoveFirst();
            }

            _samples.Add(Math.Clamp(ticks, 0, Limits.MaxPeriodTicks));
        }
    }
}
