using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Finds endpoints that name a rule that is not there, when the pipeline is built and before the server listens. Rules in this process are
/// known then, and the application does not start. The rules of a cluster may come later, so a missing one is logged,
/// whenever rules arrive and lack a name that was not missing before. A remote throttle is asked for each name once its server answers.
/// </summary>
internal sealed partial class EndpointRules(
    IServiceProvider services, IOptions<ThrottleMiddlewareOptions> options, ILogger<EndpointRules> log) : IStartupFilter
{
    private const string OfStatuses = "options.CountedStatuses";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly HashSet<string> _missing = new(StringComparer.Ordinal);

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        next(app);
        if (options.Value.ChecksRulesAtStart && app.ApplicationServices.GetService<EndpointDataSource>() is { } source)
        {
            Check(source.Endpoints);
        }
    };

    private void Check(IReadOnlyList<Endpoint> endpoints)
    {
        var named = endpoints
            .SelectMany(
                endpoint => NamedRules.Of(endpoint.Metadata.GetMetadata<IThrottleMetadata>()),
                (endpoint, rule) => (Endpoint: endpoint.DisplayName ?? "without a name", Rule: rule))
            .Concat(endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<HubMetadata>()?.HubType).OfType<Type>().Distinct().SelectMany(RulesOfHub))
            .Concat(options.Value.CountedStatuses.Keys.Select(rule => (Endpoint: OfStatuses, Rule: (string?)rule)))
            .Where(pair => pair.Rule is not null)
            .ToLookup(pair => pair.Rule!, pair => pair.Endpoint);
        if (named.Count == 0 || services.GetService<IThrottle>() is not { } throttle)
        {
            return;
        }

        if (throttle.AnswersAtOnce)
        {
            ThrowIfMissing(throttle, named);
        }

        if (RulesInForce.SourceOf(services) is { } rules)
        {
            Follow(rules, named);
        }
        else if (!throttle.AnswersAtOnce && services.GetService<IHostApplicationLifetime>() is { } lifetime)
        {
            foreach (var ofRule in named)
            {
                _ = WarnIfMissingAsync(throttle, ofRule, lifetime.ApplicationStopping);
            }
        }
    }

    private async Task WarnIfMissingAsync(IThrottle throttle, IGrouping<string, string> endpoints, CancellationToken stopping)
    {
        try
        {
            while ((await throttle.PeekAsync(new ThrottleRequest { Rule = endpoints.Key, Cost = 0 }, stopping).ConfigureAwait(false)).Error is not null)
            {
                await Task.Delay(RetryInterval, TimeProvider.System, stopping).ConfigureAwait(false);
            }
        }
        catch (UnknownRuleException unknown)
        {
            foreach (var endpoint in endpoints)
            {
                WarnOfMissing(endpoint, unknown);
            }
        }
        catch (Exception e) when (e is ArgumentException or OperationCanceledException or ObjectDisposedException)
        {
            // The rule needs an attribute that only requests have, or the application has stopped.
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "SignalR keeps the public methods of its hubs.")]
    private static IEnumerable<(string Endpoint, string? Rule)> RulesOfHub(Type hub) => hub.GetMethods()
        .SelectMany(method => NamedRules.Of(method.GetCustomAttribute<ThrottleAttribute>()), (method, rule) => ($"{hub.Name}.{method.Name}", rule));

    private static void ThrowIfMissing(IThrottle throttle, ILookup<string, string> named)
    {
        var faults = named
            .Select(endpoints => (Endpoints: endpoints, Unknown: Ask(throttle, endpoints.Key)))
            .Where(pair => pair.Unknown is not null)
            .SelectMany(pair => pair.Endpoints.Select(endpoint => Fault(endpoint, pair.Unknown!)))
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

    private void Follow(IRules rules, ILookup<string, string> named)
    {
        rules.Changed += set => Warn(set, named);
        try
        {
            Warn(rules.Current, named);
        }
        catch (InvalidOperationException)
        {
            // A cluster's rules are not known yet; they are announced when they have come.
        }
    }

    private void Warn(RuleSet rules, ILookup<string, string> named)
    {
        lock (_gate)
        {
            foreach (var endpoints in named)
            {
                if (rules.IndexOf(endpoints.Key) >= 0)
                {
                    _missing.Remove(endpoints.Key);
                }
                else if (_missing.Add(endpoints.Key))
                {
                    var unknown = new UnknownRuleException(endpoints.Key, rules);
                    foreach (var endpoint in endpoints)
                    {
                        WarnOfMissing(endpoint, unknown);
                    }
                }
            }
        }
    }

    private void WarnOfMissing(string endpoint, UnknownRuleException unknown)
    {
        var effect = endpoint == OfStatuses ? "These statuses have no effect" : "Its requests fail";
        LogMissing(log, Fault(endpoint, unknown), effect);
    }

    private static string Fault(string endpoint, UnknownRuleException unknown) =>
        (endpoint == OfStatuses ? endpoint : $"Endpoint '{endpoint}'")
        + $": {unknown.Message}{Nearest.Hint(unknown.RuleId, unknown.Rules.Rules.Select(rule => rule.Id))}";

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Fault} {Effect} until the rule is there.")]
    private static partial void LogMissing(ILogger logger, string fault, string effect);
}
