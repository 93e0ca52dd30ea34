using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Server.Envoy;

/// <summary>Asks a throttle about the hits of a descriptor. A started call is not cancelled, because a proxy that gives up lets the request pass.</summary>
internal static class DescriptorCalls
{
    /// <summary>Returns the state of all buckets, and takes nothing.</summary>
    public static async ValueTask<Decision> LookAsync(this IThrottle throttle, MatchedRules matched)
    {
        var all = matched.Refusal;
        foreach (var request in matched.RequestsFor(0))
        {
            all = Join(all, await LookAsync(throttle, request).ConfigureAwait(false));
        }

        return all ?? new(0);
    }

    /// <summary>Takes hits from all buckets, or from none.</summary>
    public static ValueTask<Decision> TakeAsync(this IThrottle throttle, MatchedRules matched, long hits, TimeSpan maxWait = default)
    {
        var parts = matched.RequestsFor(hits);
        return matched.Refusal is not null || parts.Length == 0
            ? new(matched.Refusal ?? new Decision(0))
            : ReserveAsync(throttle, ThrottleRequest.AllOf(parts) with { MaxWait = maxWait });
    }

    /// <summary>Counts hits that were already used: in each bucket as many as it has or may owe.</summary>
    /// <returns>The answer to the attempt to take them all.</returns>
    public static async ValueTask<Decision> ChargeAsync(this IThrottle throttle, MatchedRules matched, long hits)
    {
        var all = matched.Refusal;
        foreach (var request in matched.RequestsFor(hits))
        {
            var together = await ReserveAsync(throttle, request).ConfigureAwait(false);

            // The target of an overflow is charged through the rule that names it.
            var own = together.Rules.Where(rule => rule is { Error: null, Rule.Limit.HasBuckets: true } && !IsTarget(rule, together));
            foreach (var rule in own.Where(rule => !(together.IsAllowed && rule.IsAllowed)))
            {
                var named = request with { Rule = rule.Rule.Id };
                if (!rule.IsAllowed || (await ReserveAsync(throttle, named).ConfigureAwait(false)).Rules is [{ IsAllowed: false }, ..])
                {
                    await DrainAsync(throttle, named, rule).ConfigureAwait(false);
                }
            }

            all = Join(all, together);
        }

        return all ?? new(0);
    }

    /// <summary>Combines two answers. A refusal is decisive, or else the rule with the fewest permits.</summary>
    public static Decision Join(Decision? first, Decision second)
    {
        if (first is null)
        {
            return second;
        }

        RuleDecision[] rules = [.. first.Rules, .. second.Rules];
        var decisive = new[] { first, second }.MinBy(one => (one.IsAllowed, one.Rule is null, one.Error is not null, one.Remaining))!;
        return new(rules, Array.FindIndex(rules, rule => (rule.Rule.Id, rule.Key) == (decisive.Rule?.Id, decisive.Key)), decisive.IsAllowed, 0, decisive.At.UtcTicks);
    }

    private static bool IsTarget(RuleDecision rule, Decision all) => all.Rules.Any(other => other.Rule.Overflow == rule.Rule.Id);

    private static bool IsOverflowing(RuleDecision rule, Attributes attributes) =>
        rule is { Rule: { Overflow: not null, Mode: RuleMode.Enforce }, Error: null }
        && rule.Limiter.Remaining < rule.Rule.FindPrice(attributes);

    /// <summary>Returns the state of a request's buckets. The rule that would pay the next hit replaces one that overflows.</summary>
    private static async ValueTask<Decision> LookAsync(IThrottle throttle, ThrottleRequest look)
    {
        var state = await throttle.PeekAsync(look).ConfigureAwait(false);
        if (!state.IsAllowed || !state.Rules.Any(rule => IsOverflowing(rule, look.Attributes)))
        {
            return state;
        }

        Decision? all = null;
        foreach (var rule in state.Rules)
        {
            var named = look with { Rule = rule.Rule.Id };
            var next = IsOverflowing(rule, look.Attributes)
                ? await throttle.PeekAsync(named with { Cost = 1 }).ConfigureAwait(false)
                : null;
            all = Join(all, await throttle.PeekAsync(named with { Rule = next?.PaidBy ?? named.Rule }).ConfigureAwait(false));
        }

        return all!;
    }

    /// <summary>Takes permits. An override can give any key a limit with leases, which a proxy would never end.</summary>
    private static async ValueTask<Decision> ReserveAsync(IThrottle throttle, ThrottleRequest request)
    {
        var decision = await throttle.ReserveAsync(request).ConfigureAwait(false);
        if (decision.Lease is { } lease)
        {
            await throttle.EndLeaseAsync(lease).ConfigureAwait(false);
        }

        return decision;
    }

    /// <summary>Holds nothing, and settles the hold at the real cost. Only a settlement can take a part of the cost, or run into debt.</summary>
    private static async Task DrainAsync(IThrottle throttle, ThrottleRequest used, RuleDecision state)
    {
        var limit = state.Rule.Limit;
        var mayOwe = limit is TokenBucketSpec { Debt: > 0 } or CreditsSpec { Debt: > 0 };
        if (state.Limiter.Remaining == 0 && !mayOwe && state.Rule.Overflow is null)
        {
            return;
        }

        var id = new RequestId($"{Guid.NewGuid()}") { Lifetime = TimeSpan.FromSeconds(10) };
        var held = await throttle.ReserveAsync(used with { Cost = 0, Id = id }).ConfigureAwait(false);
        if (held.Hold is { } hold)
        {
            await throttle.SettleAsync(hold, used.Cost, used.Attributes).ConfigureAwait(false);
        }
    }
}
