using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Requests;

/// <summary>Compares the routes of rules with those of the application's endpoints.</summary>
internal static class DeadRoutes
{
    /// <summary>Returns a sentence for each pattern for <c>route</c> that no endpoint has.</summary>
    public static IEnumerable<string> Find(RuleSet rules, IReadOnlyList<Endpoint> endpoints, ThrottleMiddlewareOptions options)
    {
        var forms = endpoints.Select(EndpointForm.Of).OfType<EndpointForm>().ToList();
        var routes = forms.Select(form => options.ExactSpellings ? form.Pattern : form.Route).OfType<string>().ToList();
        var all = routes.Union(forms.Select(form => form.Pattern).OfType<string>(), StringComparer.Ordinal).ToList();
        return
            from rule in RuleCoverage.LimitsOf(rules)
            where !DeadPatterns.Of(rule).Any()
            from condition in rule.Match
            where condition is { Attribute: AttributeNames.Route, Kind: ConditionKind.Matches }
            from pattern in condition.Patterns
            let alone = rule with { Match = [new(AttributeNames.Route, pattern)] }
            let compiled = RuleCoverage.Compile(alone, AttributeNames.Route, options.Ignored)!.Value
            where !all.Exists(compiled.IsMatch)
            let longer = routes.Find(route => route.StartsWith($"{pattern}/{{", StringComparison.OrdinalIgnoreCase))
            let similar = longer ?? Nearest.Of(pattern, routes)
            select $"The rule '{rule.Id}' names the route '{pattern}', which no endpoint has; "
                + (similar is null ? "write the pattern of an endpoint, or match 'path'" : $"write '{similar}'");
    }
}
