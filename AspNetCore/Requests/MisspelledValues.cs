using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the patterns and plans that spell a typed value in a way that only some of its requests have.</summary>
internal static class MisspelledValues
{
    private const int MostPatterns = 20;
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    /// <summary>Returns a sentence for the first such value of each rule.</summary>
    public static IEnumerable<string> Find(RuleSet rules, IReadOnlyList<Endpoint> endpoints, ThrottleMiddlewareOptions options)
    {
        var forms = endpoints.Select(EndpointForm.Of).OfType<EndpointForm>().Where(form => form.HasOtherPaths).ToList();
        var limits = options.ExactSpellings ? [] : RuleCoverage.LimitsOf(rules);
        return limits.SelectMany(rule => Find(rule, PlansOf(rules, rule), forms, options).Take(1));
    }

    /// <summary>Returns the segments of a rule's patterns that stand for the typed values of a route.</summary>
    public static IEnumerable<(string Segment, TypedValue Value)> TypedSegmentsOf(
        Rule rule, EndpointForm form, ThrottleMiddlewareOptions options) =>
        PatternsOf(rule, options).SelectMany(form.TypedSegmentsOf);

    private static IEnumerable<string> Find(Rule rule, List<Plans> plans, List<EndpointForm> forms, ThrottleMiddlewareOptions options) =>
        from segments in PatternsOf(rule, options)
        from form in forms
        from typed in form.TypedSegmentsOf(segments)
        from text in ValuesOf(typed.Segment, plans)
        where !text.AsSpan().ContainsAny('*', '{')
        let normal = typed.Value.Form(text)
        where !normal.Equals(text, AnyCase) && !Names(rule, plans, normal)
        select $"The rule '{rule.Id}'{(rule.Overflow is null ? "" : " or its overflow")} names the value '{text}' of '{form.Route}', "
            + $"and misses its other spellings. Write '{normal}'";

    /// <summary>The targets of an overflow choose their plans by the same names in braces.</summary>
    private static List<Plans> PlansOf(RuleSet rules, Rule rule) =>
        [.. rules.ChainOf(rules.IndexOf(rule.Id)).Select(index => rules.Rules[index].Plans).OfType<Plans>()];

    private static IEnumerable<Condition> ConditionsOf(Rule rule) =>
        rule.Match.Where(condition => condition is { Attribute: AttributeNames.Path, Kind: ConditionKind.Matches });

    private static IEnumerable<string[]> PatternsOf(Rule rule, ThrottleMiddlewareOptions options) =>
        from condition in ConditionsOf(rule)
        from pattern in condition.Patterns.Take(MostPatterns)
        where pattern.StartsWith('/')
        select WithoutBase(new(pattern), options.PathBases.All).Split('/')[1..];

    private static string WithoutBase(PathString pattern, PathString[] bases)
    {
        var taken = Array.Find(bases, pathBase => pattern.StartsWithSegments(pathBase, AnyCase));
        return pattern.Value![(taken.Value?.Length ?? 0)..];
    }

    private static IEnumerable<string> ValuesOf(string segment, List<Plans> plans) =>
        plans.Where(ofRule => segment == $"{{{ofRule.By}}}").SelectMany(ofRule => ofRule.All, (_, plan) => plan.Value).Append(segment);

    private static bool Names(Rule rule, List<Plans> plans, string value) =>
        ConditionsOf(rule).SelectMany(condition => condition.Patterns).SelectMany(pattern => pattern.Split('/'))
            .SelectMany(segment => ValuesOf(segment, plans))
            .Contains(value, StringComparer.OrdinalIgnoreCase);
}
