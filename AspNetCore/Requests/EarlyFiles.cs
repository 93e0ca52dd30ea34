using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Endpoints;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.AspNetCore.Requests;

/// <summary>Names the rules for static files that are served before the middleware.</summary>
/// <remarks>That order is usual. It is a mistake only for a pattern that matches nothing but files.</remarks>
internal sealed class EarlyFiles(
    IServiceProvider services, IOptions<ThrottleMiddlewareOptions> options, RegisteredParts parts, RulesInForce inForce, SetupLog log)
    : IStartupFilter
{
    private const int MostPatterns = 20;

    private readonly RequestSample _sample = new();
    private volatile FileRules? _known;

    private IgnoredSpelling Ignored => options.Value.Ignored;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(pipeline => parts.HasMiddleware ? context => Pass(context, pipeline) : pipeline);
        next(app);
    };

    private static bool IsUncountedFile(HttpContext context)
    {
        var headers = context.Response.Headers;
        var isFile = context.GetEndpoint() is null && headers.ETag.Count > 0 && headers.AcceptRanges.Count > 0;
        return isFile && context.Features.Get<IThrottleFeature>() is null && context.Response.StatusCode < StatusCodes.Status400BadRequest;
    }

    private Task Pass(HttpContext context, RequestDelegate pipeline) =>
        Path.HasExtension(context.Request.Path.Value) && _sample.Includes(inForce.Current)
            ? WatchAsync(context, pipeline)
            : pipeline(context);

    private async Task WatchAsync(HttpContext context, RequestDelegate pipeline)
    {
        var path = context.Request.Path;
        await pipeline(context).ConfigureAwait(false);
        if (!IsUncountedFile(context))
        {
            return;
        }

        if (inForce.Current is not { } rules)
        {
            log.Inform("Static files are served before UseThrottle. If a rule of the server is for them, call UseThrottle first");
            return;
        }

        var paths = options.Value.PathBases.PathsOf(context, path, claimedLength: 0).List().Append(path);
        var spelled = paths.Select(one => Spell(NormalForm.PathOf(one))).ToList();
        foreach (var (rule, _) in Of(rules).Tests.Where(test => spelled.Exists(test.IsMatch)))
        {
            log.Warn($"The rule '{rule}' names static files that are served before UseThrottle, so it never counts them. "
                + "Call UseThrottle before UseStaticFiles, or replace that call by MapStaticAssets");
        }
    }

    private string Spell(string path) => Spelling.OfValue(AttributeNames.Path, path, Ignored);

    private FileRules Of(RuleSet rules)
    {
        if (_known is { } known && ReferenceEquals(known.Rules, rules))
        {
            return known;
        }

        var endpoints = services.GetService<EndpointDataSource>()?.Endpoints ?? [];
        var bases = options.Value.PathBases.All.Select(pathBase => pathBase.Value).Prepend("");
        var examples = endpoints.OfType<RouteEndpoint>().Where(endpoint => endpoint.Metadata.GetMetadata<StaticAssetDescriptor>() is null)
            .SelectMany(EndpointPaths.Of)
            .SelectMany(_ => bases, (path, pathBase) => Spell(pathBase + path.Example))
            .ToList();
        var tests =
            from rule in RuleCoverage.LimitsOf(rules)
            where RuleCoverage.Compile(rule, AttributeNames.Method, Ignored)?.IsMatch(HttpMethods.Get) != false
            from isMatch in TestsOfPatterns(rule)
            where !examples.Exists(isMatch)
            select (rule.Id, isMatch);
        return _known = new(rules, [.. tests]);
    }

    private IEnumerable<Predicate<string>> TestsOfPatterns(Rule rule)
    {
        if (RuleCoverage.Compile(rule, AttributeNames.Path, Ignored) is not { } ofPath || RuleCoverage.IsIntended(ofPath))
        {
            return [];
        }

        var conditions = ofPath.Source.Patterns.Take(MostPatterns).Select(pattern => ofPath.Source with { Patterns = [pattern] });
        return conditions.Select(condition => (Predicate<string>)new CompiledCondition(condition, Ignored).IsMatch);
    }

    private sealed record FileRules(RuleSet Rules, (string Rule, Predicate<string> IsMatch)[] Tests);
}
