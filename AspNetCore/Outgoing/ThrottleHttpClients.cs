using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Hosting.Checks;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>Limits the calls of an <c>HttpClient</c> that <c>AddHttpClient</c> configures.</summary>
/// <example>
/// <code>
/// services.AddHttpClient("github").AddThrottle(options => options.Ask = _ => new([]) { Rule = "github" });
/// </code>
/// </example>
public static class ThrottleHttpClients
{
    /// <summary>
    /// Adds a <see cref="ThrottleHandler"/> that asks the <see cref="IThrottle"/> among the services. A refusal of the API applies to all such
    /// handlers of the application. Add it after a handler that retries, so that each attempt takes a permit.
    /// </summary>
    /// <param name="client">The client.</param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    public static IHttpClientBuilder AddThrottle(this IHttpClientBuilder client, Action<ThrottleHandlerOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        client.Services.TryAddSingleton<Holds>();
        client.Services.TryAddSingleton<RuleDirections>();
        StartChecks.AddAttributes(client.Services);
        var watch = new HandlerWatch(client.Name);
        return client.AddHttpMessageHandler(services =>
        {
            var options = new ThrottleHandlerOptions();
            configure?.Invoke(options);
            return new ThrottleHandler(services.GetRequiredService<IThrottle>(), options, services.GetRequiredService<Holds>())
            {
                Warnings = (watch, services.GetRequiredService<ILogger<ThrottleHandler>>()),
                Directions = services.GetRequiredService<RuleDirections>(),
            };
        });
    }
}
