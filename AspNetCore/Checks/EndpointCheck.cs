using Microsoft.AspNetCore.Http;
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

namespace Throttle.AspNetCore.Checks;

/// <summary>Warns at the start of limits on requests that have no effect. The application starts all the same.</summary>
/// <remarks>Other packages register this class by its name.</remarks>
internal sealed partial class EndpointCheck(IServiceProvider services) : IHostedLifecycleService
{
    private static readonly string[] OfRequests =
        [AttributeNames.Ip, AttributeNames.Method, AttributeNames.Path, AttributeNames.Host, AttributeNames.User, AttributeNames.Route];

    /// <summary>The pipeline is complete only now.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (services.GetService<ILogger<EndpointCheck>>() is not { } log)
        {
            return Task.CompletedTask;
        }

        var parts = services.GetService<RegisteredParts>();
        if ((parts is null ? [] : FindEndpoints()) is { } endpoints)
        {
            foreach (var fault in OfAttributes(parts, endpoints).Concat(endpoints.SelectMany(Replaced)).Concat(OfPipeline(parts, endpoints)).Distinct(StringComparer.Ordinal))
            {
                LogFault(log, fault);
            }
        }

        return Task.CompletedTask;
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Finds names that a later <c>RequireThrottle</c> replaces, although it is no nearer to the endpoint. On a hub, it limits only the connections.</summary>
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

    /// <returns>Null if the endpoints cannot be built. Their first request reports that.</returns>
    private IReadOnlyList<Endpoint>? FindEndpoints()
    {
        try
        {
            return services.GetService<EndpointDataSource>()?.Endpoints ?? [];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private IEnumerable<string> OfAttributes(RegisteredParts? parts, IReadOnlyList<Endpoint> endpoints)
    {
        var places = new AttributePlaces(parts, endpoints);
        var hubs = endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<HubMetadata>()?.HubType).OfType<Type>();
        return from member in AttributeUses.Find(typeof(ThrottleAttribute), services.GetService<IHostEnvironment>()?.ApplicationName, hubs)
               let fix = places.FixOf(member)
               where fix is not null
               select $"[Throttle] on {AttributeUses.NameOf(member)} limits {(member is Type type && type.IsAssignableTo(typeof(Hub)) ? "no calls" : "nothing")}. {fix}";
    }

    private IEnumerable<string> OfPipeline(RegisteredParts? parts, IReadOnlyList<Endpoint> endpoints)
    {
        if (parts is { IsAfterEndpoints: true })
        {
            yield return "UseThrottle comes after UseEndpoints, so the requests of endpoints never reach it. Move it before UseEndpoints";
        }

        var nearest = endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<IThrottleMetadata>()).OfType<IThrottleMetadata>();
        var named = nearest.SelectMany(NamedRules.Of).ToHashSet(StringComparer.Ordinal);
        if (parts is not { HasMiddleware: false, HasHubFilter: false } || endpoints.Count == 0 || named.Contains(null))
        {
            yield break;
        }

        // The rules of a server or a cluster may be those of other applications.
        if (services.GetService<IThrottle>() is not { AnswersAtOnce: true } || RulesInForce.Of(services) is not { } set)
        {
            if (named.Count == 0)
            {
                yield return "No request is limited. Call UseThrottle, or name a rule by RequireThrottle";
            }

            yield break;
        }

        foreach (var rule in set.Rules.Where(rule => !named.Contains(rule.Id) && MatchesRequests(rule)))
        {
            yield return $"The rule '{rule.Id}' limits no request. Call UseThrottle, or name it by RequireThrottle; if your code names it, make it only-by-name";
        }
    }

    /// <summary>Whether a rule would match requests if the middleware asked it.</summary>
    private bool MatchesRequests(Rule rule)
    {
        var options = services.GetRequiredService<IOptions<ThrottleMiddlewareOptions>>().Value;
        var known = OfRequests.Concat(options.Headers);
        return rule is { OnlyByName: false, Mode: not RuleMode.Off, Limit: not (QueueSpec or UnlimitedSpec) }
            && (options.Attributes is not null || RuleNames.RequiredBy(rule).All(name => known.Contains(name, StringComparer.OrdinalIgnoreCase)))
            && !(services.GetService<Outgoing.Holds>() is not null && RuleNames.RequiredBy(rule).Contains(AttributeNames.Host, StringComparer.Ordinal));
    }
}
