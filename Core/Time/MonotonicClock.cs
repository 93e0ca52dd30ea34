using System.ComponentModel;

namespace Throttle.Core.Time;

/// <summary>
/// Returns the current time in ticks, UTC. It starts with the machine's wall clock and continues with the provider's monotonic time. If
/// somebody sets the wall clock later, no time passes at once. The clock follows slowly, by at most 0.05 % of the time that passes.
/// The time for which the machine is suspended counts, at most a second after it wakes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MonotonicClock
{
    // While the clock follows, a second is 1/2048 longer or shorter. Time servers correct machines as slowly.
    private const int SlewShift = 11;

    // How often the wall clock is read.
    private const long StretchTicks = 10 * Ticks.PerSecond;
    private const long MostSlewTicks = StretchTicks >> SlewShift;

    // How often the clock looks whether the machine has slept. A shorter sleep cannot be told from an interrupted thread.
    private const long LookTicks = Ticks.PerSecond;
    private const long NotableTicks = 5 * Ticks.PerSecond;

    private readonly TimeProvider _time;
    private readonly Func<long>? _readSleep;
    private readonly long _frequency;
    private readonly long _countsPerTick;
    private Stretch _stretch;
    private long _lead;

    /// <summary>Creates a clock for a time provider.</summary>
    public MonotonicClock(TimeProvider time)
        : this(time, time == TimeProvider.System ? MachineSleep.Meter : null)
    {
    }

    /// <param name="time">The time provider.</param>
    /// <param name="readSleep">See <see cref="MachineSleep.Meter"/>.</param>
    internal MonotonicClock(TimeProvider time, Func<long>? readSleep)
    {
        ArgumentNullException.ThrowIfNull(time);
        _time = time;
        _readSleep = readSleep;
        _frequency = time.TimestampFrequency;
        _countsPerTick = _frequency % Ticks.PerSecond == 0 ? _frequency / Ticks.PerSecond : 0;
        _stretch = BeginAt(time.GetUtcNow().UtcTicks);
    }

    /// <summary>The time provider, for timers.</summary>
    internal TimeProvider Time => _time;

    /// <summary>A sentence for the health if this clock and the machine's wall clock clearly differ; otherwise null.</summary>
    internal string? Warning
    {
        get
        {
            var before = Now;
            var wall = _time.GetUtcNow().UtcTicks;
            var behindTicks = wall - Math.Clamp(wall, before, Math.Max(before, Now));
            if (Math.Abs(behindTicks) < NotableTicks)
            {
                return null;
            }

            var direction = behindTicks > 0 ? "behind" : "ahead of";
            return $"Throttle's time is {Math.Abs(behindTicks) / Ticks.PerSecond} s {direction} the clock of "
                + "this machine, so windows end at another time. Correct the clock; if it is right, stop all servers and start them again.";
        }
    }

    /// <summary>The current time in ticks; at most <see cref="Ticks.MaxInstant"/>.</summary>
    public long Now
    {
        get
        {
            var stretch = Volatile.Read(ref _stretch);
            var timestamp = _time.GetTimestamp();
            var elapsed = ElapsedTicks(stretch.Timestamp, timestamp);
            return elapsed <= stretch.Until
                ? Math.Min(stretch.Start + elapsed + ((elapsed >> SlewShift) * stretch.Slew), Ticks.MaxInstant)
                : Continue(stretch, timestamp, elapsed);
        }
    }

    /// <summary>
    /// Lets the clock follow a time that is ahead of the machine's wall clock, or behind it if the number is negative. By default it follows
    /// the wall clock itself.
    /// </summary>
    /// <param name="leadTicks">The difference to the wall clock in ticks.</param>
    public void Follow(long leadTicks) => Volatile.Write(ref _lead, leadTicks);

    /// <summary>
    /// Sets the clock to an instant, and lets it keep its new distance to the machine's wall clock. This refills or delays everything that uses
    /// the clock. So use it only before there are buckets, or if the time has really passed.
    /// </summary>
    /// <param name="instant">The instant in ticks, 0 to <see cref="Ticks.MaxInstant"/>.</param>
    public void Set(long instant)
    {
        Follow(instant - _time.GetUtcNow().UtcTicks);
        Volatile.Write(ref _stretch, BeginAt(instant));
    }

    private Stretch BeginAt(long instant) => new(instant, _time.GetTimestamp(), 0, UntilAfter(0), _readSleep?.Invoke() ?? 0);

    private long UntilAfter(long elapsed) => _readSleep is null ? StretchTicks : Math.Min(elapsed + LookTicks, StretchTicks);

    private long ElapsedTicks(long from, long to)
    {
        var counts = Math.Max(0, to - from);

        // By a constant, where the system's clock counts nanoseconds: dividing by a variable takes several times as long.
        return _countsPerTick == 100 ? counts / 100
            : _countsPerTick > 0 ? counts / _countsPerTick
            : Ticks.Saturate((Int128)counts * Ticks.PerSecond / _frequency);
    }

    /// <summary>Adds the time of a sleep, or begins the next stretch, in which the clock approaches the time that it follows.</summary>
    private long Continue(Stretch stretch, long timestamp, long elapsed)
    {
        var now = stretch.Start + ((Math.Min(elapsed, StretchTicks) >> SlewShift) * stretch.Slew);
        now += Math.Min(elapsed, Ticks.MaxInstant - now);
        var slept = Math.Max(stretch.Slept, _readSleep?.Invoke() ?? stretch.Slept);
        var hasSlept = slept - stretch.Slept >= LookTicks;
        if (!hasSlept && elapsed <= StretchTicks)
        {
            Interlocked.CompareExchange(ref _stretch, stretch with { Until = UntilAfter(elapsed) }, stretch);
            return now;
        }

        var difference = _time.GetUtcNow().UtcTicks + Volatile.Read(ref _lead) - now;
        var jump = hasSlept ? Math.Clamp(difference, 0, slept - stretch.Slept) : 0;
        difference -= jump;

        // If this thread was interrupted between the two readings, their difference says nothing.
        var isSure = ElapsedTicks(timestamp, _time.GetTimestamp()) < MostSlewTicks;
        var slew = isSure && Math.Abs(difference) > MostSlewTicks ? Math.Sign(difference) : 0;
        var next = new Stretch(Math.Min(now + jump, Ticks.MaxInstant), timestamp, slew, UntilAfter(0), slept);
        var isFirst = ReferenceEquals(Interlocked.CompareExchange(ref _stretch, next, stretch), stretch);
        return isFirst ? next.Start : now;
    }

    /// <summary>A stretch of time in which the clock has one speed.</summary>
    /// <param name="Start">The instant at which it begins, in ticks.</param>
    /// <param name="Timestamp">The provider's timestamp of this instant.</param>
    /// <param name="Slew">1 to run slightly faster than the machine, -1 to run slightly slower, 0 for the same speed.</param>
    /// <param name="Until">The ticks after its beginning at which the clock looks at the machine again.</param>
    /// <param name="Slept">The machine's sleep until its beginning.</param>
    private sealed record Stretch(long Start, long Timestamp, int Slew, long Until, long Slept);
}
