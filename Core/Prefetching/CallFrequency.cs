using System.ComponentModel;

namespace Throttle.Core.Prefetching;

/// <summary>Counts the calls to one bucket, to tell whether taking permits ahead is worth it. It must not be copied.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct CallFrequency
{
    // Fewer calls are not worth the messages that prefetching needs.
    internal const int FewestCalls = 10;

    private long _countedSince;
    private long _calls;

    /// <summary>Counts a call to the bucket. Calls on several threads at once may be missed, which only delays prefetching.</summary>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="isTwiceEnough">Whether two calls within 50 ms are enough, because the rule demands prefetching.</param>
    /// <returns>Whether the bucket is asked often: at least ten times in each 50 ms, for 50 ms or more.</returns>
    public bool IsOftenAt(long now, bool isTwiceEnough)
    {
        var elapsed = now - _countedSince;
        if (elapsed < PermitSupply.IntervalTicks)
        {
            _calls++;
            return isTwiceEnough;
        }

        var isOften = elapsed < 4 * PermitSupply.IntervalTicks && _calls * PermitSupply.IntervalTicks >= FewestCalls * elapsed;
        (_countedSince, _calls) = (now, 1);
        return isOften;
    }
}
