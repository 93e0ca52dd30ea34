using Throttle.Core.Limiters;

namespace Throttle.Core.Queues;

/// <summary>Averages the last durations of something.</summary>
internal sealed class RecentTimes(int mostSamples)
{
    private Ring<long> _samples;

    /// <summary>The mean in ticks without the longest one, so that a cold start counts for nothing; null with fewer than two.</summary>
    public long? Mean { get; private set; }

    public void Add(long ticks)
    {
        if (_samples.Count == mostSamples)
        {
            _samples.RemoveFirst();
        }

        _samples.Add(Math.Clamp(ticks, 0, Limits.MaxPeriodTicks));
        var sum = 0L;
        var longest = 0L;
        for (var place = 0; place < _samples.Count; place++)
        {
            sum += _samples[place];
            longest = Math.Max(longest, _samples[place]);
        }

        Mean = _samples.Count < 2 ? null : (sum - longest) / (_samples.Count - 1);
    }

    public void Clear()
    {
        _samples = default;
        Mean = null;
    }
}
