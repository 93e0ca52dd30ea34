using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Throttle.AspNetCore.Endpoints;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Checks;

/// <summary>Compares the paths and routes of rules with those of the application's endpoints.</summary>
internal sealed class RuleCoverage(IReadOnlyList<Endpoint> endpoints, ThrottleMiddlewareOptions options)
{
    private const int MostRules = 1_000;

    private List<EndpointPath[]> Handlers => field ??=
    [
        .. endpoints.OfType<RouteEndpoint>().Where(AsksMatchingRules).GroupBy(HandlerOf)
            .Select(handler => handler.SelectMany(EndpointPath.Of).ToArray())
            .Where(paths => paths.Length > 1),
    ];

    /// <summary>Returns a sentence for each rule that covers only some paths of a handler.</summary>
    public IEnumerable<string> FindPartial(RuleSet rules) => LimitsOf(rules).Select(FindPartial).OfType<string>();

    /// <summary>Returns a sentence for each pattern for <c>route</c> that no endpoint has.</summary>
    public IEnumerable<string> FindDeadRoutes(RuleSet rules)
    {
        var forms = endpoints.Select(EndpointForm.Of).OfType<EndpointForm>().ToList();
        var routes = forms.Select(form => options.ExactSpellings ? form.Pattern : form.Route).OfType<string>().ToList();
        var all = routes.Union(forms.Select(form => form.Pattern).OfType<string>(), StringComparer.Ordinal).ToList();
        return
            from rule in LimitsOf(rules)
            where options.Attributes is null && options.AttributesAsync is null && !DeadPatterns.Of(rule).Any()
            from condition in rule.Match
            where condition is { Attribute: AttributeNames.Route, Kind: ConditionKind.Matches }
            from pattern in condition.Patterns
            let compiled = Compile(rule with { Match = [new(AttributeNames.Route, pattern)] }, AttributeNames.Route)!.Value
            where !all.Exists(compiled.IsMatch)
            let longer = routes.Find(route => route.StartsWith($"{pattern}/{{", StringComparison.OrdinalIgnoreCase))
            let similar = longer ?? Nearest.Of(pattern, routes)
            select $"The rule '{rule.Id}' names the route '{pattern}', which no endpoint has; "
                + (similar is null ? "write the pattern of an endpoint, or match 'path'" : $"write '{similar}'");
    }

    private static IEnumerable<Rule> LimitsOf(RuleSet rules) => rules.Rules.Select(rules.AsMatched)
        .Where(rule => rule is { OnlyByName: false, Mode: not RuleMode.Off, Limit: not UnlimitedSpec, Match.Count: > 0 })
        .Take(MostRules);

    private static bool AsksMatchingRules(RouteEndpoint endpoint) =>
        endpoint.Metadata.GetMetadata<ISuppressMatchingMetadata>()?.SuppressMatching != true
        && NamedRules.Of(endpoint.Metadata.GetMetadata<IThrottleMetadata>()).Contains(null);

    /// <summary>An action, a page or a component can have several routes. One delegate may serve different purposes.</summary>
    private static object HandlerOf(RouteEndpoint endpoint)
    {
        if (endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { } action)
        {
            return (action.ControllerTypeInfo, action.MethodInfo);
        }

        object? page = endpoint.Metadata.GetMetadata<PageActionDescriptor>()?.RelativePath;
        return page ?? endpoint.Metadata.GetMetadata<ComponentTypeMetadata>()?.Type ?? (object)endpoint;
    }

    private static bool Serves(EndpointPath path, CompiledCondition? method) =>
        method is not { } condition
        || path.Endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is not { Count: > 0 } methods
        || methods.Any(condition.IsMatch);

    private string? FindPartial(Rule rule)
    {
        // A backslash at the start marks a pattern as intended.
        if (Compile(rule, AttributeNames.Path) is not { } ofPath || ofPath.Source.Patterns.Any(pattern => pattern.StartsWith('\\')))
        {
            return null;
        }

        var ofMethod = Compile(rule, AttributeNames.Method);
        foreach (var handler in Handlers)
        {
            // A rule may be about a value, and then need not cover the path without it. But MVC also takes that value from the query.
            var paths = handler.Where(path => Serves(path, ofMethod)).ToLookup(path => IsCovered(path, ofPath));
            var covered = paths[true].MinBy(path => path.Values);
            var readsQuery = covered?.Endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { AttributeRouteInfo: null };
            var least = readsQuery ? 0 : covered?.Values;
            var missed = paths[false].Where(path => path.Values >= least).Select(path => $"'{path.Pattern}'").Distinct().ToList();
            if (missed.Count > 0)
            {
                return $"The rule '{rule.Id}' covers the endpoint '{covered!.Endpoint.DisplayName}' only in part: "
                    + $"it matches '{covered.Pattern}', "
                    + $"but not {string.Join(" or ", missed)}. Add these patterns to its path, or name the rule on the endpoint";
            }
        }

        return null;
    }

    private bool IsCovered(EndpointPath path, CompiledCondition condition) =>
        options.PathBases.Prepend(PathString.Empty)
            .Select(pathBase => Spelling.OfValue(AttributeNames.Path, pathBase.Value + path.Example, options.Ignored))
            .Any(condition.IsMatch);

    private CompiledCondition? Compile(Rule rule, string attribute)
    {
        var conditions = Spelling.Of(rule, options.Ignored).Match;
        var found = conditions.FirstOrDefault(condition => condition.Attribute == attribute && condition.Kind == ConditionKind.Matches);
        return found is null ? null : new(found, options.Ignored);
    }
}
