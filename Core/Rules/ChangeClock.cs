using Throttle.Core.Time;

namespace Throttle.Core.Rules;

/// <summary>Dates edits and overrides. Each gets a later tick than the one before, even while a virtual clock stands still.</summary>
internal sealed class ChangeClock(MonotonicClock clock)
{
    /// <summary>The date of a change that was made before there were buckets, or by an earlier release.</summary>
    public const long Unknown = 1;

    /// <summary>A change is dated up to this long after its instant. Within that margin, its order with a request is unknown.</summary>
    public const long SameInstantTicks = TimeSpan.TicksPerMillisecond;

    private readonly Lock _gate = new();
    private long _last;

    /// <summary>The current instant of the buckets, in ticks.</summary>
    public long Now => clock.Now;

    /// <summary>Returns the instant at which a change counts, without the ticks that only keep the order.</summary>
    public static long InstantOf(long date) => date - (date % SameInstantTicks);

    public long Next()
    {
        lock (_gate)
        {
            _last = Math.Max(_last, clock.Now) + 1;
            return _last;
        }
    }
}
