using Throttle.Core.Time;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>The clock of one process. It can be off, and run faster or slower than the others.</summary>
internal sealed class NodeClock(Node node) : TimeProvider, IRealTime
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>How far the wall clock is ahead, in ticks.</summary>
    public long OffsetTicks { get; set; }

    /// <summary>How long the clock has stood still, in ticks.</summary>
    public long StoppedTicks { get; set; }

    /// <summary>How much faster the clock runs, in millionths.</summary>
    public int DriftPpm { get; init; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long GetTimestamp() => (long)((Int128)(node.Cluster.Timeline.Now - StoppedTicks) * (1_000_000 + DriftPpm) / 1_000_000);

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(GetTimestamp() + OffsetTicks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Converts a time of this clock to the time of the simulation, and rounds it up.</summary>
    private long Real(TimeSpan time) => (long)((((Int128)time.Ticks * 1_000_000) + 999_999 + DriftPpm) / (1_000_000 + DriftPpm));

    private sealed class Timer(NodeClock clock, TimerCallback callback, object? state) : ITimer
    {
        // An event of an earlier setting does nothing.
        private int _setting;
        private TimeSpan _period;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            (_setting, _period) = (_setting + 1, period);
            if (dueTime >= TimeSpan.Zero)
            {
                Set(dueTime, _setting);
            }

            return true;
        }

        public void Dispose() => _setting++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Set(TimeSpan delay, int setting)
        {
            var due = clock.GetTimestamp() + delay.Ticks;
            clock.Owner.After(clock.Real(delay), "timer", () => Tick(due, setting));
        }

        private void Tick(long due, int setting)
        {
            if (setting != _setting)
            {
                return;
            }

            if (due - clock.GetTimestamp() is > 0 and var left)
            {
                // The clock has stood still since.
                Set(TimeSpan.FromTicks(left), setting);
                return;
            }

            if (_period > TimeSpan.Zero)
            {
                Set(_period, setting);
            }

            callback(state);
        }
    }

    private Node Owner => node;
}
