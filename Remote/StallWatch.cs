using Throttle.Core.Time;

namespace Throttle.Remote;

/// <summary>Notices when this process stands still while callers wait in the server. Safe for concurrent use.</summary>
/// <remarks>Their answers pile up meanwhile. The instant in an answer cannot show that, because the server's clock may differ.</remarks>
internal sealed class StallWatch(MonotonicClock clock)
{
    // The answers that have piled up are read within this part of the stall's length.
    private const int PartsOfStall = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(25);

    private readonly Lock _gate = new();
    private ITimer? _timer;
    private int _callers;
    private long _seenAt;
    private long _stallEndedAt;
    private long _stallTicks;

    /// <summary>Begins the wait of a caller.</summary>
    /// <returns>The argument for <see cref="End"/>.</returns>
    public long Begin()
    {
        lock (_gate)
        {
            if (_callers++ == 0)
            {
                _seenAt = clock.Now;
                _timer = clock.Time.CreateTimer(_ => Look(), null, Interval, Interval);
            }

            Look();
            return _seenAt;
        }
    }

    /// <summary>Ends the wait of a caller.</summary>
    /// <returns>The most ticks for which its answer has lain unread.</returns>
    public long End(long begunAt)
    {
        lock (_gate)
        {
            Look();
            if (--_callers == 0)
            {
                _timer!.Dispose();
            }

            var hasStalled = begunAt < _stallEndedAt && IsCatchingUp(_seenAt);
            return hasStalled ? _stallTicks : 0;
        }
    }

    private bool IsCatchingUp(long now) => now - _stallEndedAt <= _stallTicks / PartsOfStall;

    private void Look()
    {
        lock (_gate)
        {
            var now = clock.Now;
            var gap = now - _seenAt - Interval.Ticks;
            _seenAt = now;
            if (gap > _stallTicks || (gap > 0 && !IsCatchingUp(now)))
            {
                _stallEndedAt = now;
                _stallTicks = gap;
            }
        }
    }
}
