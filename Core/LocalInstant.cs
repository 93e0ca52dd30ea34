using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core;

/// <summary>
/// Marks the instant of an answer that a process has counted itself: it lies one microsecond after a whole millisecond. A refund names
/// that instant, so every server can tell that the real bucket has not paid.
/// </summary>
internal static class LocalInstant
{
    private const long Step = TimeSpan.TicksPerMillisecond;
    private const long Mark = TimeSpan.TicksPerMicrosecond;

    // Callers keep the instant in a double, which is this exact.
    private const long Tolerance = 2;

    public static bool IsMarked(long instant) => Math.Abs((instant % Step) - Mark) <= Tolerance;

    /// <summary>Returns the first marked instant from this one on.</summary>
    public static long Marked(long instant)
    {
        var marked = instant - (instant % Step) + Mark;
        return marked >= instant ? marked : marked + Step;
    }

    /// <summary>Returns the instant that an allowed answer tells its caller. A real one that looks marked is moved a little.</summary>
    /// <param name="instant">The instant of the grant.</param>
    /// <param name="isLocal">Whether the process has counted it.</param>
    /// <param name="rules">The answers of its rules.</param>
    public static long Told(long instant, bool isLocal, IEnumerable<RuleDecision> rules)
    {
        if (isLocal)
        {
            return Marked(instant);
        }

        // A spaced call is found by its exact instant, so that must not move.
        var misleads = IsMarked(instant)
            && rules.Any(answer => answer.Rule.OnError == OnError.Local)
            && !rules.Any(answer => answer.Rule.Limit is SpacingSpec);
        return misleads ? instant + (2 * Tolerance) + 1 : instant;
    }
}
