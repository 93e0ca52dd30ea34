using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Server.Access;

/// <summary>Finds a rule that an operation would affect although the caller's token is not valid for it. Every protocol uses these checks.</summary>
internal static class TokenCoverage
{
    /// <summary>Returns an uncovered rule that a request names or matches; null if there is none.</summary>
    public static string? FindUncovered(this AccessToken token, RuleSet rules, in ThrottleRequest request)
    {
        if (request.Rule is { } named)
        {
            return token.Covers(named) ? null : named;
        }

        var matches = new MatchBuffer(stackalloc int[16]);
        try
        {
            rules.Match(request.Attributes, ref matches);
            foreach (var index in matches.Items)
            {
                if (!token.Covers(rules.Rules[index].Id))
                {
                    return rules.Rules[index].Id;
                }
            }

            return null;
        }
        finally
        {
            matches.Dispose();
        }
    }

    /// <summary>Returns an uncovered rule of a lease or a hold; null if there is none.</summary>
    /// <exception cref="FormatException">The text is not a lease or a hold.</exception>
    public static string? FindUncovered(this AccessToken token, RuleSet rules, string leaseOrHold) =>
        LeaseText.Parse(leaseOrHold).Select(part => rules.RuleIdOf(part.RuleId))
            .FirstOrDefault(rule => !token.Covers(rule) && !token.OverflowsInto(rules, rule));

    /// <summary>Explains how a new or edited rule would affect an uncovered one; null if it would not. The text continues a sentence.</summary>
    /// <remarks>
    /// The covered rules in force show which requests, and which exceptions from other rules, the token was given. The mode does not matter:
    /// the token may change it, and even a shadow rule makes the server refuse the tokens of others for the requests that it matches.
    /// </remarks>
    public static string? FaultOfEdit(this AccessToken token, RuleSet rules, Rule rule)
    {
        var wider = rules.Rules.Where(own => token.Covers(own.Id) && RuleReach.IsWithin(rule, rules.AsMatched(own))).ToArray();
        if (rule.InsteadOf.FirstOrDefault(id => !token.Covers(id) && !wider.Any(own => own.InsteadOf.Contains(id, StringComparer.Ordinal))) is { } replaced)
        {
            return $"instead-of would switch off the rule '{replaced}'";
        }

        if (rule.Deliver?.CountsAgainst is { } counted
            && !token.Covers(counted)
            && !rules.Rules.Any(own => token.Covers(own.Id) && own.Deliver?.CountsAgainst == counted))
        {
            return $"counts-against would take permits of the rule '{counted}'";
        }

        if (token.FaultOfOverflow(rules, rule.Id, rule.Overflow) is { } fault)
        {
            return fault;
        }

        var uncovered = rules.Rules.Where(other => !token.Covers(other.Id)).Select(rules.AsMatched);
        var matched = rules.AsMatched(rule);
        return wider.Length == 0 && uncovered.FirstOrDefault(other => !RuleReach.AreDisjoint(matched, other)) is { } shared
            ? $"this rule could match requests of the rule '{shared.Id}'. Add the conditions of one of the token's rules, or one that excludes those requests"
            : null;
    }

    /// <summary>Explains how a rule's new <see cref="Rule.Overflow"/> would affect other rules; null if it would not.</summary>
    /// <param name="token">The caller's token.</param>
    /// <param name="rules">The rules in force.</param>
    /// <param name="ruleId">The rule.</param>
    /// <param name="target">The new target; null if the rule has none, or is removed.</param>
    public static string? FaultOfOverflow(this AccessToken token, RuleSet rules, string ruleId, string? target)
    {
        var before = rules.Rules.FirstOrDefault(rule => rule.Id == ruleId)?.Overflow;
        if (target == before)
        {
            return null;
        }

        if (target is not null && !token.Covers(target))
        {
            return $"overflow would take permits of the rule '{target}'";
        }

        return before is not null && !rules.Rules[rules.IndexOf(before)].OnlyByName
            ? $"without this overflow, the rule '{before}' could match the requests of other rules. It needs only-by-name first"
            : null;
    }

    /// <summary>Whether a covered rule lets or has let this one pay, so that the holds of the token can name it.</summary>
    private static bool OverflowsInto(this AccessToken token, RuleSet rules, string target) =>
        rules.Rules.Where(own => rules.HasEverOverflowed(own) && token.Covers(own.Id))
            .Any(own => rules.TargetsSince(own, 0).Contains(rules.BucketsIdOf(target)));
}
