using System.ComponentModel;

namespace Throttle.Core.Time;

/// <summary>Computes the delays of timers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TimerDelay
{
    private const int MostTries = 3;

    // The longest delay that system timers accept.
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(uint.MaxValue - 2);

    /// <summary>
    /// Returns the timer delay for a wait in ticks. System timers drop fractions of a millisecond and would fire early, so their delay is
    /// rounded up; other providers get the exact one. Waits longer than a system timer accepts are split, except on the virtual clock,
    /// because other providers may use system timers. The owner of the timer must check the clock when it fires.
    /// </summary>
    public static TimeSpan Of(TimeProvider time, long waitTicks)
    {
        var wait = TimeSpan.FromTicks(Math.Max(0, waitTicks));
        if (time is VirtualTimeProvider)
        {
            return wait;
        }

        return wait >= Longest ? Longest
            : ReferenceEquals(time, TimeProvider.System) ? TimeSpan.FromMilliseconds(Math.Ceiling(wait.TotalMilliseconds))
            : wait;
    }

    /// <summary>
    /// Returns the argument of <c>Task.Delay</c> in a loop that waits for an instant. That method returns at once for less than a millisecond, and
    /// refuses more than some weeks.
    /// </summary>
    internal static TimeSpan OfTask(long waitTicks) => new(Math.Clamp(waitTicks, TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerDay));

    /// <summary>
    /// Sets a one-shot timer to an instant. Another thread may move a virtual clock between reading it and setting the timer, which would
    /// then fire too late or never. So the clock is read again afterwards. Because of that, a timer may fire twice.
    /// </summary>
    public static void Set(ITimer timer, TimeProvider time, MonotonicClock clock, long dueAt) =>
        Set(timer, static (t, delay) => t.Change(delay, Timeout.InfiniteTimeSpan), time, clock, dueAt);

    /// <summary>The same as <see cref="Set(ITimer, TimeProvider, MonotonicClock, long)"/>, for other kinds of timers.</summary>
    public static void Set<TTimer>(TTimer timer, Action<TTimer, TimeSpan> set, TimeProvider time, MonotonicClock clock, long dueAt)
    {
        for (var tries = 1; ; tries++)
        {
            var now = clock.Now;
            set(timer, Of(time, dueAt - now));
            if (ReferenceEquals(time, TimeProvider.System) || clock.Now == now || tries == MostTries)
            {
                return;
            }
        }
    }
}
