using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Serves a late caller that cannot get its payment back. It would pay twice if it asked all its rules again.</summary>
internal sealed class NewTurns(IThrottle throttle, MonotonicClock clock)
{
    /// <summary>Replaces the <c>MaxWait</c> of a caller that a refusal would cost its payment. A server accepts no more.</summary>
    public const long LongestWaitTicks = TimeSpan.TicksPerHour;

    /// <summary>Returns the ids of the rules under which a late caller needs a new turn.</summary>
    /// <param name="timed">The rules that have granted it permits for an instant.</param>
    /// <param name="lateTicks">The time since that instant.</param>
    public static List<string> RatesOf(IEnumerable<Rule> timed, long lateTicks) =>
        [.. timed.Where(rule => !StillCounts(rule, lateTicks)).Select(rule => rule.Id).Distinct()];

    /// <inheritdoc cref="RatesOf(IEnumerable{Rule}, long)"/>
    public static List<string> RatesOf(Decision granted, long lateTicks) =>
        RatesOf(granted.Rules.Where(Lateness.IsTimed).Select(answer => answer.Rule), lateTicks);

    /// <summary>Waits for new permits of some rules, without the id of the request.</summary>
    /// <returns>Their decision; null if none of the rules is left, so that the caller may go.</returns>
    public async Task<Decision?> WaitAsync(
        ThrottleRequest asked, IEnumerable<string> ruleIds, long deadline, CancellationToken cancellationToken)
    {
        List<string> rules = [.. ruleIds];
        while (rules.Count > 0)
        {
            try
            {
                var turn = asked with { Rule = rules[0], Id = null, Extras = RequestExtras.WithoutOverflow };
                return await AskUntilAsync(turn.WithRules(rules.Skip(1)), deadline, cancellationToken).ConfigureAwait(false);
            }
            catch (UnknownRuleException removed) when (rules.Contains(removed.RuleId))
            {
                rules.Remove(removed.RuleId);
            }
        }

        return null;
    }

    /// <summary>A quota must not count the caller twice.</summary>
    private static bool StillCounts(Rule rule, long lateTicks) => KeyLimit.IsQuota(rule.Limit) && lateTicks < rule.Limit.RefillTicks;

    private async Task<Decision> AskUntilAsync(ThrottleRequest turn, long deadline, CancellationToken cancellationToken)
    {
        while (true)
        {
            var left = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now));
            var decision = await throttle.AcquireAsync(turn with { MaxWait = left }, cancellationToken).ConfigureAwait(false);

            // A full queue or a stopping server also refuses callers that may wait.
            var retryAt = Ticks.Add(clock.Now, decision.RetryAfter.Ticks);
            if (decision.IsAllowed || !decision.MayWaitHelp || retryAt > deadline)
            {
                return decision;
            }

            await GrantedWait.UntilAsync(clock.Time, clock, retryAt, cancellationToken).ConfigureAwait(false);
        }
    }
}
