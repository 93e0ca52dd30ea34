using Microsoft.AspNetCore.Http;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Compares the paths of rules with the branches whose requests never reach the middleware.</summary>
internal static class EarlyBranches
{
    /// <summary>Returns a sentence for each rule with a pattern that starts with the prefix of such a branch.</summary>
    public static IEnumerable<string> Find(RuleSet rules, PathString[] prefixes) =>
        from prefix in prefixes
        from rule in RuleCoverage.LimitsOf(rules)
        from condition in rule.Match
        where condition is { Attribute: AttributeNames.Path, Kind: ConditionKind.Matches }
        where condition.Patterns.Any(pattern => pattern.StartsWith('/') && IsBehind(new(pattern), prefix))
        select $"The rule '{rule.Id}' names paths of Map(\"{prefix.Value}\"), which comes before UseThrottle, so it never counts them. "
            + "Call UseThrottle before that branch, or inside it";

    private static bool IsBehind(PathString pattern, PathString prefix) =>
        pattern.StartsWithSegments(prefix, StringComparison.OrdinalIgnoreCase);
}
