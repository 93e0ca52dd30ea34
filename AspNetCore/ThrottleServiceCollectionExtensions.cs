using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Throttle.AspNetCore;
using Throttle.AspNetCore.Configuration;
using Throttle.AspNetCore.Outgoing;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Throttle, without a <c>using</c> directive.</summary>
/// <remarks>A method with a twin in one of Throttle's namespaces is generic, so that a call is not ambiguous if a program imports both.</remarks>
public static class ThrottleServiceCollectionExtensions
{
    /// <summary>
    /// Adds an <see cref="IThrottle"/> in this process, and its <see cref="IRules"/> and <c>IWorkQueues</c>, unless there is another throttle already.
    /// Further calls add their rules; of two rules with one id, the first stays.
    /// </summary>
    /// <param name="services">The application's services. Its <see cref="TimeProvider"/> is used if there is one.</param>
    /// <param name="rules">One or more rules; see <see cref="LimitBy"/>.</param>
    /// <exception cref="ArgumentException">There is no rule, so nothing would be limited.</exception>
    /// <exception cref="InvalidRulesException">The rules are invalid; every fault is listed.</exception>
    public static IServiceCollection AddThrottle(this IServiceCollection services, params IReadOnlyList<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(rules);
        var valid = rules.Count > 0
            ? new RuleSet(rules)
            : throw new ArgumentException("There are no rules; pass at least one, or a configuration section.", nameof(rules));
        LocalEngine.Of(services).Add(valid.Rules);
        return services;
    }

    /// <inheritdoc cref="ThrottleServices.AddThrottle(IServiceCollection, IConfiguration)"/>
    public static IServiceCollection AddThrottle<TServices>(this TServices services, IConfiguration section)
        where TServices : IServiceCollection => ThrottleServices.AddThrottle(services, section);

    /// <inheritdoc cref="ThrottleApplication.AddThrottleMiddleware"/>
    public static IServiceCollection AddThrottleMiddleware<TServices>(this TServices services, Action<ThrottleMiddlewareOptions>? configure = null)
        where TServices : IServiceCollection => ThrottleApplication.AddThrottleMiddleware(services, configure);

    /// <inheritdoc cref="ThrottleHttpClients.AddThrottle"/>
    public static IHttpClientBuilder AddThrottle<TBuilder>(this TBuilder client, Action<ThrottleHandlerOptions>? configure = null)
        where TBuilder : IHttpClientBuilder => ThrottleHttpClients.AddThrottle(client, configure);

    /// <summary>Adds a health check of the registered <see cref="IThrottle"/>, whatever its engine; see <see cref="IThrottle.CheckHealthAsync"/>.</summary>
    /// <remarks>
    /// Each warning that a server has in <c>/health/ready</c> makes it degraded. It is unhealthy, whatever <paramref name="failureStatus"/>
    /// says, if this silo has a lasting fault that the others do not have. Replace the process then.
    /// </remarks>
    /// <param name="checks">The application's health checks.</param>
    /// <param name="name">The name in the report.</param>
    /// <param name="failureStatus">The status in an outage. It is degraded by default, because the application still answers by <c>on-error</c>.</param>
    /// <param name="tags">The tags by which endpoints choose their checks; null for none.</param>
    public static IHealthChecksBuilder AddThrottle(
        this IHealthChecksBuilder checks, string name = "throttle", HealthStatus failureStatus = HealthStatus.Degraded, IEnumerable<string>? tags = null) =>
        checks.AddCheck<ThrottleHealthCheck>(name, failureStatus, tags ?? []);
}
