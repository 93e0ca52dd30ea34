using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Finds endpoints that name a rule that is not there, when the pipeline is built and before the server listens. Rules in this process are
/// known then, and the application does not start. The rules of a cluster may come later, so <see cref="MissingRules"/> follows them.
/// </summary>
internal sealed class EndpointRules(IServiceProvider services, IOptions<ThrottleMiddlewareOptions> options, MissingRules missing)
    : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app);
        if (services.GetService<IThrottle>() is not { } throttle)
        {
            return;
        }

        var source = options.Value.ChecksRulesAtStart ? app.ApplicationServices.GetService<EndpointDataSource>() : null;
        var uses = source is null ? [] : FindUses(source.Endpoints);
        var named = uses.Where(use => use.Rule is not null).ToLookup(use => use.Rule!, use => use.Endpoint, StringComparer.Ordinal);
        if (named.Count > 0 && throttle.AnswersAtOnce)
        {
            ThrowIfMissing(throttle, named);
        }

        missing.Follow(named);
    };

    private IEnumerable<(string Endpoint, string? Rule)> FindUses(IReadOnlyList<Endpoint> endpoints)
    {
        return endpoints
            .SelectMany(
                endpoint => NamedRules.Of(endpoint.Metadata.GetMetadata<IThrottleMetadata>()),
                (endpoint, rule) => (Endpoint: endpoint.DisplayName ?? "without a name", Rule: rule))
            .Concat(endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<HubMetadata>()?.HubType).OfType<Type>().Distinct().SelectMany(RulesOfHub))
            .Concat(options.Value.CountedStatuses.Keys.Select(rule => (Endpoint: MissingRules.OfStatuses, Rule: (string?)rule)));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "SignalR keeps the public methods of its hubs.")]
    private static IEnumerable<(string Endpoint, string? Rule)> RulesOfHub(Type hub) => hub.GetMethods()
        .SelectMany(method => NamedRules.Of(method.GetCustomAttribute<ThrottleAttribute>()), (method, rule) => ($"{hub.Name}.{method.Name}", rule));

    private static void ThrowIfMissing(IThrottle throttle, ILookup<string, string> named)
    {
        var faults = named
            .Select(endpoints => (Endpoints: endpoints, Unknown: Ask(throttle, endpoints.Key)))
            .Where(pair => pair.Unknown is not null)
            .SelectMany(pair => pair.Endpoints.Select(endpoint => MissingRules.FaultOf(endpoint, pair.Unknown!)))
            .ToList();
        if (faults.Count > 0)
        {
            throw new InvalidOperationException(string.Join(Environment.NewLine, faults));
        }
    }

    /// <summary>Returns the fault of a rule's name that a throttle in this process does not know; null if it knows the rule.</summary>
    private static UnknownRuleException? Ask(IThrottle throttle, string rule)
    {
        try
        {
            var peek = throttle.PeekAsync(new ThrottleRequest([]) { Rule = rule, Cost = 0 }, CancellationToken.None);
            _ = peek.IsCompleted ? peek.GetAwaiter().GetResult() : null;
        }
        catch (UnknownRuleException e)
        {
            return e;
        }
        catch (ArgumentException)
        {
            // The rule exists, and needs an attribute that only requests have.
        }

        return null;
    }
}
