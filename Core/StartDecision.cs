using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>The answer to a caller that is about to make a granted call.</summary>
public readonly record struct StartDecision
{
    /// <summary>Creates an answer that another process has given.</summary>
    public StartDecision(PermitOutcome outcome, TimeSpan within, TimeSpan wait, Failure? error) =>
        (Outcome, Within, Wait, Error) = (outcome, within, wait, error);

    private StartDecision(PermitOutcome outcome, long withinTicks, long waitTicks, Failure? error)
        : this(outcome, Ticks.ToTimeSpan(withinTicks), Ticks.ToTimeSpan(waitTicks), error)
    {
    }

    /// <summary>
    /// <see cref="PermitOutcome.Started"/>, <see cref="PermitOutcome.Wait"/>, <see cref="PermitOutcome.Expired"/> or
    /// <see cref="PermitOutcome.Unavailable"/>.
    /// </summary>
    public PermitOutcome Outcome { get; }

    /// <summary>
    /// The latest time, counted from when the question was sent, at which the call may run. It is <see cref="TimeSpan.MaxValue"/> when no
    /// rule spaces the call, and zero when the call may not start.
    /// </summary>
    public TimeSpan Within { get; }

    /// <summary>
    /// How long to wait before asking again. It is above zero when the call must wait, and when a rule could not be asked.
    /// </summary>
    public TimeSpan Wait { get; }

    /// <summary>
    /// The reason why a rule could not be asked, or null. With <see cref="PermitOutcome.Started"/>, that rule's on-error allows the call
    /// without spacing.
    /// </summary>
    public Failure? Error { get; }

    /// <summary><c>started, within 100ms</c>, <c>wait 1s</c>, <c>expired</c>, <c>unavailable: …</c>.</summary>
    public override string ToString() => Outcome switch
    {
        PermitOutcome.Started => Within == TimeSpan.MaxValue ? "started" : $"started, within {Durations.Format(Within.Ticks)}",
        PermitOutcome.Wait => $"wait {Durations.Format(Wait.Ticks)}",
        PermitOutcome.Unavailable => $"unavailable: {Error}",
        _ => "expired",
    };

    /// <summary>The answer before any rule was asked: the call may start.</summary>
    internal static StartDecision Free { get; } = new(PermitOutcome.Started, Ticks.Never, 0, null);

    /// <summary>Returns the answer when a rule could not be asked.</summary>
    internal static StartDecision Failed(Failure error, bool isAllowed) =>
        isAllowed ? new(PermitOutcome.Started, Ticks.Never, 0, error) : new(PermitOutcome.Unavailable, 0, Failure.RetryAfter.Ticks, error);

    /// <summary>Converts a limiter's answer.</summary>
    internal static StartDecision Of(StartAnswer answer) => new(
        answer.Outcome switch
        {
            StartOutcome.Started => PermitOutcome.Started,
            StartOutcome.Wait => PermitOutcome.Wait,
            _ => PermitOutcome.Expired,
        },
        answer.WithinTicks,
        answer.WaitTicks,
        null);

    /// <summary>Combines this answer, which lets the call start, with another one.</summary>
    internal StartDecision And(StartDecision other) => other.Outcome != PermitOutcome.Started
        ? other
        : new(PermitOutcome.Started, Math.Min(Within.Ticks, other.Within.Ticks), 0, Error ?? other.Error);
}
