using Throttle.Core.Time;

namespace Throttle.Core.Rules;

/// <summary>Dates edits and overrides. Each gets a later tick than the one before, even while a virtual clock stands still.</summary>
internal sealed class ChangeClock(MonotonicClock clock)
{
    /// <summary>The date of a change that was made before there were buckets, or by an earlier release.</summary>
    public const long Unknown = 1;

    private readonly Lock _gate = new();
    private long _last;

    /// <summary>The current instant of the buckets, in ticks.</summary>
    public long Now => clock.Now;

    /// <summary>Returns the instant at which a change counts, without the ticks that only keep the order.</summary>
    public static long InstantOf(long date) => date - (date % TimeSpan.TicksPerMillisecond);

    public long Next()
    {
        lock (_gate)
        {
            _last = Math.Max(_last, clock.Now) + 1;
            return _last;
        }
    }
}
