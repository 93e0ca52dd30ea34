using System.Collections.Concurrent;
using Throttle.Core.Time;

namespace Throttle.Testing;

/// <summary>
/// Real time, which a test can skip ahead to let a time-out pass. Unlike a virtual clock, it keeps the pauses of a silo or a client running.
/// A skip moves timers and timestamps, but not the date.
/// </summary>
public sealed class SkippingClock : TimeProvider, IRealTime
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<SkippingTimer, bool> _timers = new();
    private readonly long _start = System.GetTimestamp();
    private long _skippedTicks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => System.GetElapsedTime(_start).Ticks + Interlocked.Read(ref _skippedTicks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SkippingTimer(this, callback, state);
        _timers[timer] = true;
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Skips time in small steps until a task has ended.</summary>
    public async Task SkipUntilAsync(Task task)
    {
        await Eventually.IsTrueAsync(HasEndedOrSkip, "a time-out ends the wait");
        await task;

        bool HasEndedOrSkip()
        {
            if (!task.IsCompleted)
            {
                Skip(Step);
            }

            return task.IsCompleted;
        }
    }

    /// <inheritdoc cref="SkipUntilAsync(Task)"/>
    public async Task<T> SkipUntilAsync<T>(Task<T> task)
    {
        await SkipUntilAsync((Task)task);
        return await task;
    }

    /// <summary>Skips time at once. The timers that are then due fire on the thread pool.</summary>
    public void Skip(TimeSpan time)
    {
        Interlocked.Add(ref _skippedTicks, time.Ticks);
        foreach (var timer in _timers.Keys)
        {
            timer.Arm();
        }
    }

    private sealed class SkippingTimer : ITimer
    {
        private readonly Lock _gate = new();
        private readonly SkippingClock _clock;
        private readonly ITimer _real;
        private long? _dueAt;
        private TimeSpan _period;

        public SkippingTimer(SkippingClock clock, TimerCallback callback, object? state)
        {
            _clock = clock;
            _real = System.CreateTimer(_ => Fire(callback, state), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                _dueAt = dueTime < TimeSpan.Zero ? null : _clock.GetTimestamp() + dueTime.Ticks;
                _period = period;
                Arm();
                return true;
            }
        }

        /// <summary>Sets the real timer to the time that is left.</summary>
        public void Arm()
        {
            lock (_gate)
            {
                if (_dueAt is { } dueAt)
                {
                    var left = TimeSpan.FromTicks(Math.Max(0, dueAt - _clock.GetTimestamp()));
                    _real.Change(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
                }
            }
        }

        public void Dispose()
        {
            _clock._timers.TryRemove(this, out _);
            _real.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(TimerCallback callback, object? state)
        {
            lock (_gate)
            {
                if (_dueAt is null || _dueAt > _clock.GetTimestamp())
                {
                    Arm();
                    return;
                }

                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            }

            callback(state);
        }
    }
}
