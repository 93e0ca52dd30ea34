using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Handles the decisions of a server whose callers have stalled beyond their instants. The server cannot see that.</summary>
internal sealed class LateDecisions(IThrottle throttle, MonotonicClock clock)
{
    private readonly Lateness _lateness = new(clock);

    /// <summary>Whether a caller can be late on this clock.</summary>
    public bool AreWatched => _lateness.LeastTicks != Ticks.Never;

    /// <summary>Gives back the permits that a late caller must not pay twice.</summary>
    /// <param name="request">The request with which the caller would ask again.</param>
    /// <param name="decision">Its decision.</param>
    /// <param name="waitedTicks">The time since the request.</param>
    /// <param name="lateTicks">The time since its instant.</param>
    /// <returns>Whether the caller must ask again. One that the server does not let return permits goes late.</returns>
    public async ValueTask<bool> TryReturnAsync(ThrottleRequest request, Decision decision, long waitedTicks, long lateTicks)
    {
        var isForgotten = request.Id is { } id && waitedTicks >= id.Lifetime.Ticks;
        if (lateTicks <= _lateness.LeastTicks || !decision.IsAllowed || decision.IsRepeated || isForgotten)
        {
            return false;
        }

        var late = decision.Rules.Where(IsContested).Select(answer => answer.Rule).Where(IsLate).ToList();
        if (late.Count == 0)
        {
            return false;
        }

        // A server would take back the permits of a late rule in full, and grant them again at once. Their period is short, so they
        // lapse. But every bucket must forget an id that comes again, and a second rate may be a quota.
        var lapsing = late.Where(rule => request.Id is null && rule.Limit.SteadyRates.Count <= 1).Select(rule => rule.BucketsId).ToList();
        try
        {
            await ReturnAsync(decision, lapsing).ConfigureAwait(false);
            return true;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }

        bool IsLate(Rule rule) => lateTicks > _lateness.ToleranceOf(rule.Limit);
    }

    private static bool IsContested(RuleDecision answer) =>
        answer is { Rule.Mode: RuleMode.Enforce, Limiter.Grant.Permits: > 0 }
        && answer.Rule.Limit.Quota.WindowTicks > 0
        && Lateness.IsNearLimit(answer.Limiter, answer.Limiter.Remaining);

    private async Task ReturnAsync(Decision decision, List<string> lapsing)
    {
        if (decision.Hold is not { } hold)
        {
            RuleDecision[] others = [.. decision.Rules.Where(answer => !lapsing.Contains(answer.Rule.BucketsId))];
            var rest = Decision.Of(new([]), others, decisive: -1, isAllowed: true, TimeSpan.Zero, decision.At);
            await throttle.ReturnAsync(rest).ConfigureAwait(false);
        }
        else if (LeaseText.Without(hold, lapsing) is { Length: > 0 } rest)
        {
            await throttle.SettleAsync(rest, 0).ConfigureAwait(false);
        }
    }
}
