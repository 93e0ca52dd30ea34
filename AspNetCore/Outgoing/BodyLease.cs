using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>Holds the place of a call while the body of its response is in use. Safe for concurrent use.</summary>
/// <remarks>
/// A caller may forget a response without disposing it. So the place is given up when nobody has used the body for the length of the
/// lease. A read that waits for the server counts as use, however long it takes.
/// </remarks>
internal sealed class BodyLease
{
    private readonly Lock _gate = new();
    private readonly HeldLease _lease;
    private readonly MonotonicClock _clock;
    private readonly long _longestIdleTicks;
    private readonly ITimer _timer;
    private long _idleSince;
    private int _uses;
    private bool _hasEnded;

    public BodyLease(HeldLease lease, Decision decision, MonotonicClock clock)
    {
        _lease = lease;
        _clock = clock;
        _longestIdleTicks = decision.Rules.Min(LeaseTicksOf);
        _idleSince = clock.Now;
        _timer = clock.Time.CreateTimer(_ => EndIfIdle(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        CheckAfter(_longestIdleTicks);
    }

    /// <summary>Notes that a read or a write has begun. <see cref="EndUse"/> must follow.</summary>
    public void BeginUse()
    {
        lock (_gate)
        {
            _uses++;
        }
    }

    public void EndUse()
    {
        lock (_gate)
        {
            _uses--;
            _idleSince = _clock.Now;
        }
    }

    /// <summary>Frees the place. It never throws, and a second call has no effect.</summary>
    public ValueTask EndAsync()
    {
        lock (_gate)
        {
            _hasEnded = true;
            _timer.Dispose();
        }

        return _lease.DisposeAsync();
    }

    /// <summary>The same for a caller that cannot await. A throttle in another process frees the place a moment later.</summary>
    public void End() => _ = EndAsync().AsTask();

    private static long LeaseTicksOf(RuleDecision rule) =>
        rule is { Lease: not null, Rule.Limit: ConcurrencySpec limit } ? limit.LeaseTicks : TimeSpan.TicksPerDay;

    private void EndIfIdle()
    {
        lock (_gate)
        {
            var idleTicks = _uses > 0 ? 0 : _clock.Now - _idleSince;
            if (!_hasEnded && idleTicks < _longestIdleTicks)
            {
                CheckAfter(_longestIdleTicks - idleTicks);
                return;
            }
        }

        End();
    }

    private void CheckAfter(long ticks) => _timer.Change(TimerDelay.Of(_clock.Time, ticks), Timeout.InfiniteTimeSpan);
}
