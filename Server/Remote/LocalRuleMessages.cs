using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Server.Remote;

/// <summary>
/// Writes the rules with <c>on-error: local</c> and their exceptions for a client that may not read rules. It can match every request,
/// but of the patterns it can read only those of endpoints and addresses.
/// </summary>
internal static class LocalRuleMessages
{
    /// <param name="set">All rules.</param>
    /// <param name="isShown">Whether the client may ask the rule with this id.</param>
    public static List<Wire.FailClosedRule> Write(RuleSet set, Func<string, bool> isShown)
    {
        var enforced = set.Rules.Where(rule => rule.Mode == RuleMode.Enforce && isShown(rule.Id)).Select(set.AsMatched).ToList();
        var local = enforced.Where(CountsLocally).Select(rule => rule.Id).ToHashSet(StringComparer.Ordinal);

        // An exception that fails closed must not just switch its general rule off.
        var denying = enforced.Where(rule => rule.OnError == OnError.Deny && rule.InsteadOf.Any(local.Contains));
        var applied = local.Concat(denying.Select(rule => rule.Id)).ToHashSet(StringComparer.Ordinal);
        var messages = new List<Wire.FailClosedRule>();
        foreach (var rule in enforced.Where(rule => applied.Contains(rule.Id) || rule.InsteadOf.Any(applied.Contains)))
        {
            var shown = applied.Contains(rule.Id) ? rule : WithoutLimit(rule);
            messages.Add(Write(shown with { InsteadOf = [.. rule.InsteadOf.Where(applied.Contains)] }, messages.Count));
        }

        return messages;
    }

    private static bool CountsLocally(Rule rule) =>
        rule.OnError == OnError.Local && rule.AllLimits.Any(limit => limit is not UnlimitedSpec);

    /// <summary>Keeps only what decides whether a rule matches, and whether it is a block.</summary>
    private static Rule WithoutLimit(Rule rule) => new()
    {
        Id = rule.Id,
        Match = rule.Match,
        OnlyByName = rule.OnlyByName,
        Key = rule.Key,
        Cost = rule.Cost.Terms is { Count: > 0 } ? rule.Cost : Cost.One,
        Percent = rule.Percent,
        Limit = rule.Limit is BlockSpec ? new BlockSpec() : new UnlimitedSpec(),
    };

    private static Wire.FailClosedRule Write(Rule rule, int place)
    {
        var message = new Wire.FailClosedRule { Rule = rule.Id };
        var partsOfPath = RuleView.ParametersOf(rule.Match).ToList();
        var conditions = new List<Condition>();
        foreach (var condition in rule.Match)
        {
            if (condition.Patterns.Count == 0 || IsPublic(condition.Attribute) || partsOfPath.Contains(condition.Attribute))
            {
                conditions.Add(condition);
                continue;
            }

            var name = FormattableString.Invariant($"hashed-{place}-{conditions.Count}");
            var patterns = condition.Patterns.Select(pattern => HashedPattern.Write(pattern, rule.Id));
            message.Hashed.Add(new Wire.HashedCondition { Name = name, Attribute = condition.Attribute, Patterns = { patterns } });
            conditions.Add(new(name, HashedPattern.Matched) { Kind = condition.Kind });
        }

        message.Terms = RuleTerms.WriteWhole(rule with { Match = [.. conditions] });
        return message;
    }

    /// <summary>These values have several spellings, so a hash could not match them.</summary>
    private static bool IsPublic(string attribute) =>
        Spelling.IsPath(attribute) || Spelling.IsRoute(attribute) || Spelling.IsMethod(attribute) || Spelling.IsHost(attribute)
        || attribute is "proto" || AddressText.IsAddressAttribute(attribute);
}
