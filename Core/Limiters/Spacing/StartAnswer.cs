using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>A limiter's answer to whether a granted call may start now.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StartAnswer
{
    private StartAnswer(StartOutcome outcome, long ticks) => (Outcome, Ticks) = (outcome, ticks);

    /// <summary>Whether the call may start, must wait, or is too late.</summary>
    public StartOutcome Outcome { get; }

    private long Ticks { get; }

    /// <summary>
    /// The ticks, counted from the question, within which the call must run. <see cref="Time.Ticks.Never"/> when the limiter does not space
    /// calls, and 0 when the call may not start.
    /// </summary>
    public long WithinTicks => Outcome == StartOutcome.Started ? Ticks : 0;

    /// <summary>The ticks until it makes sense to ask again; at least 1 when the call must wait, otherwise 0.</summary>
    public long WaitTicks => Outcome == StartOutcome.Wait ? Ticks : 0;

    /// <summary>The answer of limiters that do not space calls: the call may run at any time.</summary>
    public static StartAnswer Unspaced { get; } = new(StartOutcome.Started, Time.Ticks.Never);

    /// <summary>It is too late, and the slot is lost.</summary>
    public static StartAnswer Expired { get; } = new(StartOutcome.Expired, 0);

    /// <summary>The call may run within this many ticks, 0 or more.</summary>
    public static StartAnswer Started(long withinTicks)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(withinTicks);
        return new(StartOutcome.Started, withinTicks);
    }

    /// <summary>The call may not start yet. Ask again after this many ticks, at least 1.</summary>
    public static StartAnswer Wait(long waitTicks)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(waitTicks, 1);
        return new(StartOutcome.Wait, waitTicks);
    }
}
