using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Endpoints;
using Throttle.AspNetCore.Pipelines;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Requests;

/// <summary>Names the rules that miss the old or the new path of a request that middleware has rewritten.</summary>
internal sealed class RewriteCheck(IOptions<ThrottleMiddlewareOptions> options, RulesInForce inForce, SetupLog log)
{
    private readonly ThrottleMiddlewareOptions _options = options.Value;
    private readonly RequestSample _sample = new();
    private volatile PathRules? _known;

    /// <param name="context">A request that has been answered.</param>
    /// <param name="asked">The path that it had when the rules were asked.</param>
    public void Run(HttpContext context, PathString asked)
    {
        var request = context.Request;
        if (_options.ExactSpellings || SentPath.FindRewritten(request) is not { } sent || !IsServed(context, sent))
        {
            return;
        }

        if (inForce.Current is not { } rules || !_sample.Includes(rules) || !AsksMatchingRules(context))
        {
            return;
        }

        var ofSent = PathsOf(context, sent);
        var ofNew = PathsOf(context, request.Path);
        var route = EndpointForm.Of(context.GetEndpoint())?.Route is { } text ? $" for '{text}'" : "";
        foreach (var (rule, condition) in Of(rules).Conditions)
        {
            var matchesSent = ofSent.Exists(condition.IsMatch);
            var matchesNew = ofNew.Exists(condition.IsMatch);
            if (matchesSent && !matchesNew)
            {
                log.Warn($"The rule '{rule}' matches a path that middleware rewrites, but not the new path{route}. "
                    + "Clients can request that one, too, so add it to the rule's path");
            }
            else if (matchesNew && !matchesSent && asked != request.Path)
            {
                log.Warn($"The rule '{rule}' misses requests{route}, because later middleware rewrites their path. "
                    + "Move UseThrottle behind that middleware, or add the old path to the rule");
            }
        }
    }

    /// <summary>The fallback page of a single-page application answers any path, and is not meant by a rule for one of them.</summary>
    private static bool IsServed(HttpContext context, PathString sent)
    {
        if (context.Response.StatusCode >= StatusCodes.Status400BadRequest)
        {
            return false;
        }

        if (context.GetEndpoint() is RouteEndpoint endpoint)
        {
            return endpoint.Order != int.MaxValue;
        }

        // UseDefaultFiles appends the name of a file.
        var folder = sent.Value ?? "";
        return folder.EndsWith('/') && context.Request.Path.Value?.StartsWith(folder, StringComparison.OrdinalIgnoreCase) == true;
    }

    private static bool AsksMatchingRules(HttpContext context) => NamedRules.OfEndpoint(context).Contains(null);

    private List<string> PathsOf(HttpContext context, PathString path)
    {
        var based = _options.PathBases.PathsOf(context, path, claimedLength: 0).List().Append(path);
        return [.. based.Select(one => Spelling.OfValue(AttributeNames.Path, NormalForm.PathOf(one), _options.Ignored))];
    }

    private PathRules Of(RuleSet rules)
    {
        if (_known is { } known && ReferenceEquals(known.Rules, rules))
        {
            return known;
        }

        var conditions =
            from rule in RuleCoverage.LimitsOf(rules)
            let condition = RuleCoverage.Compile(rule, AttributeNames.Path, _options.Ignored)
            where condition is not null && !RuleCoverage.IsIntended(condition.Value)
            select (rule.Id, condition.Value);
        return _known = new(rules, [.. conditions]);
    }

    private sealed record PathRules(RuleSet Rules, (string Rule, CompiledCondition Condition)[] Conditions);
}
