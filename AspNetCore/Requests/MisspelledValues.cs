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
        return options.ExactSpellings ? [] : RuleCoverage.LimitsOf(rules).SelectMany(rule => Find(rule, forms, options).Take(1));
    }

    private static IEnumerable<string> Find(Rule rule, List<EndpointForm> forms, ThrottleMiddlewareOptions options) =>
        from condition in rule.Match
        where condition is { Attribute: AttributeNames.Path, Kind: ConditionKind.Matches }
        from pattern in condition.Patterns.Take(MostPatterns)
        where pattern.StartsWith('/')
        let segments = WithoutBase(new(pattern), options.PathBases.All).Split('/')[1..]
        from form in forms
        from typed in form.TypedSegmentsOf(segments)
        from text in ValuesOf(typed.Segment, rule)
        where !text.AsSpan().ContainsAny('*', '{')
        let normal = typed.Value.Form(text)
        where !normal.Equals(text, AnyCase) && !Names(rule, condition, normal)
        select $"The rule '{rule.Id}' names the value '{text}' of '{form.Route}', and misses its other spellings. Write '{normal}'";

    private static string WithoutBase(PathString pattern, PathString[] bases)
    {
        var taken = Array.Find(bases, pathBase => pattern.StartsWithSegments(pathBase, AnyCase));
        return pattern.Value![(taken.Value?.Length ?? 0)..];
    }

    private static IEnumerable<string> ValuesOf(string segment, Rule rule) =>
        rule.Plans is { } plans && segment == $"{{{plans.By}}}" ? plans.All.Select(plan => plan.Value) : [segment];

    private static bool Names(Rule rule, Condition condition, string value) =>
        condition.Patterns.SelectMany(pattern => pattern.Split('/')).SelectMany(segment => ValuesOf(segment, rule))
            .Contains(value, StringComparer.OrdinalIgnoreCase);
}
