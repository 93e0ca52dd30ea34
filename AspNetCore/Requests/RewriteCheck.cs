using System.Collections.Concurrent;
using Microsoft.AspNetCore.Diagnostics;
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
    private readonly ConcurrentDictionary<string, bool> _named = new(StringComparer.Ordinal);
    private volatile PathRules? _known;

    /// <param name="context">A request that has been answered.</param>
    /// <param name="asked">The state of the request when the rules were asked.</param>
    public void Run(HttpContext context, in AskedRequest asked)
    {
        var request = context.Request;
        var sent = _options.ExactSpellings ? null : SentPath.FindRewritten(request);
        var hasNewBase = !_options.ExactSpellings && asked.PathBase.Value != request.PathBase.Value;
        if ((sent is null && !hasNewBase) || FindTarget(context, asked, sent) is not { } target)
        {
            return;
        }

        var rules = inForce.Current;
        if (!_sample.Includes(rules) || !AsksMatchingRules(context))
        {
            return;
        }

        if (rules is null)
        {
            log.Inform("Middleware changes the paths of some requests. Clients can send the old path and the new one, so a rule of the "
                + "server needs both. The new one is enough if UseThrottle comes behind that middleware");
            return;
        }

        var known = Of(rules);
        var ofSent = sent is null ? [] : PathsOf(context, sent.Value);
        ComparePatterns(known, new(PathsOf(context, asked), ofSent, PathsOf(context, request.Path)), target);
        if (known.RuleByPath is { } byPath && context.GetEndpoint() is not null && asked.Path != request.Path)
        {
            log.Warn($"The rule '{byPath}' has a bucket for each old path that later middleware rewrites. "
                + "Move UseThrottle behind that middleware");
        }
    }

    /// <summary>Names the endpoint or the file that has answered; null for a failure, or for a fallback page, which has any path.</summary>
    private static string? FindTarget(HttpContext context, in AskedRequest asked, PathString? sent)
    {
        var features = context.Features;
        var isErrorPage = features.Get<IStatusCodeReExecuteFeature>() is not null || features.Get<IExceptionHandlerFeature>() is not null;
        if (isErrorPage || context.Response.StatusCode >= StatusCodes.Status400BadRequest)
        {
            return null;
        }

        if (context.GetEndpoint() is RouteEndpoint endpoint)
        {
            return endpoint.Order == int.MaxValue ? null : $"'{EndpointForm.Of(endpoint)!.Route}'";
        }

        // UseDefaultFiles appends the name of a file. MapFallbackToFile may do the same, and removes its endpoint.
        var folder = sent?.Value ?? "";
        var isInFolder = folder.EndsWith('/') && context.Request.Path.Value?.StartsWith(folder, StringComparison.OrdinalIgnoreCase) == true;
        return isInFolder && asked.Endpoint is null ? "a folder's default file" : null;
    }

    private static bool AsksMatchingRules(HttpContext context) => NamedRules.OfEndpoint(context).Contains(null);

    private void ComparePatterns(PathRules known, RequestPaths paths, string target)
    {
        foreach (var (rule, isMatch) in known.Tests.Where(test => !_named.ContainsKey(test.Rule)))
        {
            var matchesSent = paths.Sent.Exists(isMatch);
            var matchesNew = paths.New.Exists(isMatch);
            if (matchesSent && !matchesNew)
            {
                _named[rule] = true;
                log.Warn($"The rule '{rule}' matches a path that middleware rewrites, but not the new path of {target}. "
                    + "Clients can request that one, too, so add it to the rule's path");
            }
            else if (matchesNew && !matchesSent && !paths.Asked.Exists(isMatch))
            {
                _named[rule] = true;
                log.Warn($"The rule '{rule}' misses requests for {target}, because later middleware changes their path or its base. "
                    + "Move UseThrottle behind that middleware, or add the old path to the rule");
            }
        }
    }

    private List<string> PathsOf(HttpContext context, PathString path)
    {
        var based = _options.PathBases.PathsOf(context, path, claimedLength: 0).List().Append(path);
        return [.. based.Select(Spell)];
    }

    private List<string> PathsOf(HttpContext context, in AskedRequest asked)
    {
        var current = context.Request.PathBase;
        context.Request.PathBase = asked.PathBase;
        try
        {
            return PathsOf(context, asked.Path);
        }
        finally
        {
            context.Request.PathBase = current;
        }
    }

    private string Spell(PathString path) => Spelling.OfValue(AttributeNames.Path, NormalForm.PathOf(path), _options.Ignored);

    private PathRules Of(RuleSet rules)
    {
        if (_known is { } known && ReferenceEquals(known.Rules, rules))
        {
            return known;
        }

        var tests =
            from rule in RuleCoverage.LimitsOf(rules)
            let condition = RuleCoverage.Compile(rule, AttributeNames.Path, _options.Ignored)
            where condition is not null && !RuleCoverage.IsIntended(condition.Value)
            select (rule.Id, RuleCoverage.TestOf(rule, condition.Value, _options.Ignored));
        var byPath = rules.Rules.FirstOrDefault(
            rule => rule.Mode != RuleMode.Off && rule.Key.Any(part => part.Attribute == AttributeNames.Path));
        return _known = new(rules, [.. tests], byPath?.Id);
    }

    /// <summary>The parts of a request that later middleware may change.</summary>
    internal readonly record struct AskedRequest(PathString PathBase, PathString Path, Endpoint? Endpoint);

    private sealed record PathRules(RuleSet Rules, (string Rule, Predicate<string> IsMatch)[] Tests, string? RuleByPath);

    /// <summary>The paths of a request, each with and without its bases: for the rules, from the client, and at the end.</summary>
    private sealed record RequestPaths(List<string> Asked, List<string> Sent, List<string> New);
}
