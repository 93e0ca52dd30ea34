using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Finds the decisions of a server whose callers have stalled beyond their instants. The server cannot see that.</summary>
internal sealed class LateDecisions(MonotonicClock clock)
{
    private readonly Lateness _lateness = new(clock);
    private readonly LateRetries _retries = new(clock);

    /// <summary>Whether a caller can be late on this clock.</summary>
    public bool AreWatched => _lateness.LeastTicks != Ticks.Never;

    /// <summary>Whether the caller of a decision should give its permits back, and ask again.</summary>
    /// <param name="decision">Its decision.</param>
    /// <param name="lateTicks">The time since its instant.</param>
    public bool IsLate(Decision decision, long lateTicks) =>
        lateTicks > _lateness.LeastTicks
        && decision.IsAllowed
        && decision.Rules.Any(answer => IsLate(answer, lateTicks));

    /// <summary>Whether an answer has taken permits that are not soon there again, as of a quota or a balance.</summary>
    public static bool IsLasting(RuleDecision answer) =>
        answer is { Rule.Mode: RuleMode.Enforce, Limiter.Grant.Permits: > 0 } && RefundPayers.IsLasting(answer.Rule.Limit);

    /// <summary>Returns the instant that the rates have granted, in ticks; 0 for none. A lease may be younger.</summary>
    public static long InstantOf(Decision decision) =>
        decision.Rules.Where(Lateness.IsTimed).Select(answer => answer.Limiter.Grant.ValidAt).DefaultIfEmpty().Max();

    /// <summary>Whether a late caller can ask again as a repeat, which costs nothing. Its id must outlast the way to the buckets.</summary>
    public static bool CanRepeat(in ThrottleRequest request, long lateTicks) => request.Id is { } id && lateTicks < id.Lifetime.Ticks / 2;

    private bool IsLate(RuleDecision answer, long lateTicks) =>
        Lateness.IsTimed(answer)
        && lateTicks > _lateness.ToleranceOf(answer.Rule.Limit)
        && _retries.TryBegin(answer.Limiter, answer.Limiter.Remaining, mayBeLateAgain: false);
}
