using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Hosting.Checks;

[assembly: StartCheck(typeof(Throttle.AspNetCore.Checks.EndpointCheck))]

namespace Throttle.AspNetCore.Checks;

/// <summary>Warns at the start of limits on requests that have no effect. The application starts all the same.</summary>
internal sealed partial class EndpointCheck(IServiceProvider services) : IStartCheck
{
    private static readonly string[] OfRequests =
        [AttributeNames.Ip, AttributeNames.Method, AttributeNames.Path, AttributeNames.Host, AttributeNames.User, AttributeNames.Route];

    private string? Application => services.GetService<IHostEnvironment>()?.ApplicationName;

    public void Run()
    {
        if (services.GetService<ILogger<EndpointCheck>>() is not { } log)
        {
            return;
        }

        var parts = services.GetService<RegisteredParts>();
        if ((parts is not null || AttributeUses.IsKnownTo(typeof(ThrottleAttribute), Application) ? FindEndpoints(log) : []) is { } endpoints)
        {
            var faults = OfAttributes(parts, endpoints).Concat(endpoints.SelectMany(Replaced)).Concat(OfPipeline(parts, endpoints));
            faults = parts is { HasMiddleware: true } ? faults.Concat(OfExemptions(endpoints)) : faults;
            foreach (var fault in faults.Distinct(StringComparer.Ordinal))
            {
                LogFault(log, fault);
            }

            if (parts is { HasMiddleware: true } && RulesInForce.Of(services) is { } rules)
            {
                services.GetRequiredService<CoverageCheck>().Run(rules);
            }

            _ = services.GetService<ServerComparison>()?.StartAsync();
        }
    }

    /// <summary>
    /// Finds names that a later <c>RequireThrottle</c> replaces, although it is no nearer to the endpoint. On a hub, it limits only the connections.
    /// </summary>
    private static IEnumerable<string> Replaced(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<IThrottleMetadata>() is ThrottleAttribute { Builder: { } builder } last
            ? endpoint.Metadata.GetOrderedMetadata<ThrottleAttribute>()
                .Where(earlier => earlier.Builder is null ? endpoint.Metadata.GetMetadata<HubMetadata>() is null : earlier.Builder == builder)
                .SelectMany(earlier => earlier.Asks.OfType<string>()).Except(last.Asks.OfType<string>(), StringComparer.Ordinal)
                .Select(rule => $"Endpoint '{endpoint.DisplayName}' does not ask the rule '{rule}', because RequireThrottle(\"{last.Rule}\") replaces it. "
                    + "Name both rules in one place, or put the wider limit on a group")
            : [];

    [LoggerMessage(1, LogLevel.Warning, "{Fault}")]
    private static partial void LogFault(ILogger log, string fault);

    /// <returns>Null if the endpoints cannot be built, as when <c>RequireThrottle</c> lacks its services.</returns>
    private IReadOnlyList<Endpoint>? FindEndpoints(ILogger log)
    {
        try
        {
            return services.GetService<EndpointDataSource>()?.Endpoints ?? [];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            LogFault(log, $"The endpoints cannot be built, so every request will fail: {e.Message}");
            return null;
        }
    }

    private IEnumerable<string> OfAttributes(RegisteredParts? parts, IReadOnlyList<Endpoint> endpoints)
    {
        var places = new AttributePlaces(parts, endpoints);
        var hubs = endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<HubMetadata>()?.HubType).OfType<Type>();
        return from member in AttributeUses.Find(typeof(ThrottleAttribute), Application, hubs)
               let fix = places.FixOf(member)
               where fix is not null
               let effect = member is Type type && type.IsAssignableTo(typeof(Hub)) ? "no calls" : "nothing"
               select $"[Throttle] on {AttributeUses.NameOf(member)} limits {effect}. {fix}";
    }

    private IEnumerable<string> OfPipeline(RegisteredParts? parts, IReadOnlyList<Endpoint> endpoints)
    {
        if (parts is { IsAfterEndpoints: true })
        {
            yield return "UseThrottle comes after UseEndpoints, so the requests of endpoints never reach it. Move it before UseEndpoints";
        }

        // The rules of a server or a cluster may be those of other applications.
        var set = parts is not null && services.GetService<IThrottle>() is { AnswersAtOnce: true } ? RulesInForce.Of(services) : null;
        var own = set?.Rules.Select(set.AsMatched).ToArray();
        var nearest = endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<IThrottleMetadata>()).ToArray();
        if (parts is not { HasMiddleware: false, IsAskedFor: true } || !nearest.Contains(null))
        {
            yield break;
        }

        var named = nearest.SelectMany(NamedRules.Of).OfType<string>().ToHashSet(StringComparer.Ordinal);
        if (own is null && named.Count == 0)
        {
            yield return "No request is limited. Call UseThrottle, or name a rule by RequireThrottle";
        }

        foreach (var rule in (own ?? []).Where(rule => !named.Contains(rule.Id) && MatchesRequests(rule)))
        {
            yield return $"The rule '{rule.Id}' does not limit endpoints that name no rule. Call UseThrottle; if only your code asks it, make it only-by-name";
        }
    }

    private IEnumerable<string> OfExemptions(IReadOnlyList<Endpoint> endpoints)
    {
        var hasOwnLimiter = services.GetServices<IConfigureOptions<RateLimiterOptions>>().Any();
        return
            from endpoint in endpoints
            where !hasOwnLimiter && endpoint.Metadata.GetMetadata<IThrottleMetadata>() is null
            where endpoint.Metadata.GetMetadata<DisableRateLimitingAttribute>() is not null
            select $"Endpoint '{endpoint.DisplayName}' is still limited, because DisableRateLimiting is for .NET's own limiter. "
                + "Use DisableThrottle";
    }

    /// <summary>Whether a rule would match requests if the middleware asked it.</summary>
    private bool MatchesRequests(Rule rule)
    {
        var options = services.GetRequiredService<IOptions<ThrottleMiddlewareOptions>>().Value;
        var known = OfRequests.Concat(options.Headers).Concat(RuleView.ParametersOf(rule.Match));
        return rule is { OnlyByName: false, Mode: not RuleMode.Off, Limit: not (QueueSpec or UnlimitedSpec) }
            && (options.Attributes is not null || options.AttributesAsync is not null
                || RuleNames.RequiredBy(rule).All(name => known.Contains(name, StringComparer.OrdinalIgnoreCase)))
            && !(services.GetService<Outgoing.Holds>() is not null && RuleNames.RequiredBy(rule).Contains(AttributeNames.Host, StringComparer.Ordinal));
    }
}
