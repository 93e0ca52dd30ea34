using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Handles the decisions of a server whose callers have stalled beyond their instants. The server cannot see that.</summary>
internal sealed class LateDecisions(IThrottle throttle, MonotonicClock clock)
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
        && decision is { IsAllowed: true, IsRepeated: false }
        && decision.Rules.Any(answer => IsLate(answer, lateTicks));

    /// <summary>Gives back the permits of a late caller, by its hold.</summary>
    /// <returns>Whether the caller must ask again. If it could then pay a quota or credits twice, it goes late instead.</returns>
    public async ValueTask<bool> TryReturnAsync(Decision decision)
    {
        var lasting = decision.Rules.Where(IsLasting).Select(answer => answer.Rule.BucketsId).ToList();
        if (lasting.Count > 0 && !await TryReturnAsync(decision, lasting.Contains).ConfigureAwait(false))
        {
            return false;
        }

        // The other limits are soon whole again, so their permits may lapse. A repeat of an id would get the same lease.
        var isReturned = await TryReturnAsync(decision, rule => !lasting.Contains(rule)).ConfigureAwait(false);
        if (!isReturned && decision.Hold is null && decision.Lease is { } lease)
        {
            await throttle.EndLeaseAsync(lease).ConfigureAwait(false);
        }

        return true;
    }

    private static bool IsLasting(RuleDecision answer) =>
        answer is { Rule.Mode: RuleMode.Enforce, Limiter.Grant.Permits: > 0 } && RefundPayers.IsLasting(answer.Rule.Limit);

    private bool IsLate(RuleDecision answer, long lateTicks) =>
        Lateness.IsTimed(answer)
        && lateTicks > _lateness.ToleranceOf(answer.Rule.Limit)
        && _retries.TryBegin(answer.Limiter, answer.Limiter.Remaining, mayBeLateAgain: false);

    /// <returns>Whether the server has confirmed that the permits of these rules came back.</returns>
    private async Task<bool> TryReturnAsync(Decision decision, Predicate<string> isMeant)
    {
        RuleDecision[] rules = [.. decision.Rules.Where(answer => isMeant(answer.Rule.BucketsId))];
        var hold = decision.Hold is { } whole ? LeaseText.Only(whole, isMeant) : null;
        try
        {
            return await throttle.ReturnAsync(Decision.OfOverdue(rules, hold, decision.At)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is UnauthorizedAccessException or ArgumentException)
        {
            // The token may not return permits, or the server is of version 0.4.0.
            return false;
        }
    }
}
