using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Serves a late caller that cannot get its payment back. It would pay twice if it asked all its rules again.</summary>
internal sealed class NewTurns(IThrottle throttle, MonotonicClock clock)
{
    // A refusal would cost the caller its payment, so its MaxWait does not apply. An hour is the most that a server accepts.
    private const long LongestWaitTicks = TimeSpan.TicksPerHour;

    /// <summary>Checks the second answer to a late caller. If another call has the id, that answer has the missed instant again.</summary>
    /// <param name="asked">The request.</param>
    /// <param name="again">The second answer.</param>
    /// <param name="missedAt">The instant of the first answer, on the clocks of the buckets.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The same answer, or the refusal of a new turn.</returns>
    public async Task<Decision> CheckRepeatAsync(ThrottleRequest asked, Decision again, long missedAt, CancellationToken cancellationToken)
    {
        var isMissed = again.IsAllowed && again.Rules.Any(answer => Lateness.IsTimed(answer) && answer.Limiter.Grant.ValidAt <= missedAt);
        if (!isMissed)
        {
            return again;
        }

        var refusal = await WaitAsync(asked, again, lateTicks: clock.Now - missedAt, cancellationToken).ConfigureAwait(false);
        return refusal ?? again;
    }

    /// <summary>Waits for new permits of the rates that have granted a decision.</summary>
    /// <returns>The refusal; null if the caller may go now.</returns>
    public Task<Decision?> WaitAsync(ThrottleRequest asked, Decision granted, long lateTicks, CancellationToken cancellationToken) =>
        WaitAsync(asked, granted.Rules.Where(Lateness.IsTimed).Select(answer => answer.Rule), lateTicks, cancellationToken);

    /// <summary>Waits for new permits of the caller's rates.</summary>
    /// <param name="asked">The request.</param>
    /// <param name="timed">The rules that have granted it permits for an instant.</param>
    /// <param name="lateTicks">The time since that instant.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The refusal; null if the caller may go now.</returns>
    public async Task<Decision?> WaitAsync(
        ThrottleRequest asked, IEnumerable<Rule> timed, long lateTicks, CancellationToken cancellationToken)
    {
        List<string> rates = [.. timed.Where(rule => !StillCounts(rule, lateTicks)).Select(rule => rule.Id).Distinct()];
        var deadline = Ticks.Add(clock.Now, LongestWaitTicks);
        while (rates.Count > 0)
        {
            try
            {
                var turn = asked with { Rule = rates[0], Id = null, Extras = RequestExtras.WithoutOverflow };
                return await AskUntilAsync(turn.WithRules(rates.Skip(1)), deadline, cancellationToken).ConfigureAwait(false);
            }
            catch (UnknownRuleException removed) when (rates.Contains(removed.RuleId))
            {
                rates.Remove(removed.RuleId);
            }
        }

        return null;
    }

    /// <summary>A quota must not count the caller twice.</summary>
    private static bool StillCounts(Rule rule, long lateTicks) => KeyLimit.IsQuota(rule.Limit) && lateTicks < rule.Limit.RefillTicks;

    private async Task<Decision?> AskUntilAsync(ThrottleRequest turn, long deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            var left = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now));
            var decision = await throttle.AcquireAsync(turn with { MaxWait = left }, cancellationToken).ConfigureAwait(false);
            if (decision.IsAllowed)
            {
                return null;
            }

            // A full queue or a stopping server also refuses callers that may wait.
            var retryAt = Ticks.Add(clock.Now, decision.RetryAfter.Ticks);
            if (!decision.MayWaitHelp || retryAt > deadline)
            {
                return decision;
            }

            await GrantedWait.UntilAsync(clock.Time, clock, retryAt, cancellationToken).ConfigureAwait(false);
        }
    }
}
