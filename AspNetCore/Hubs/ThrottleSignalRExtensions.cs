using Microsoft.AspNetCore.SignalR;
using Throttle.AspNetCore.Hubs;
using Throttle.AspNetCore.Requests;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Limits the invocations of SignalR hubs.</summary>
public static class ThrottleSignalRExtensions
{
    /// <summary>
    /// Makes each invocation ask the rule that a <see cref="ThrottleAttribute"/> on its method or hub names, or else all rules that match. A
    /// refused caller gets a <see cref="HubException"/>. Calling this twice has no further effect.
    /// </summary>
    /// <remarks>
    /// Rules see <c>hub</c>, <c>hub-method</c>, <c>connection</c>, and the middleware's attributes of the request that opened the connection.
    /// The hubs of ASP.NET Core itself, such as Blazor's, are limited only by rules whose conditions name them.
    /// </remarks>
    public static ISignalRServerBuilder AddThrottle(this ISignalRServerBuilder signalR)
    {
        ArgumentNullException.ThrowIfNull(signalR);
        var services = signalR.Services;
        if (services.Any(service => service.ServiceType == typeof(ThrottleHubFilter)))
        {
            return signalR;
        }

        var parts = RegisteredParts.Of(services);
        var isAskedFor = parts.IsAskedFor;
        ThrottleApplication.AddThrottleMiddleware(services).AddSingleton<ThrottleHubFilter>()
            .Configure<HubOptions>(hubs => hubs.AddFilter<ThrottleHubFilter>());
        (parts.IsAskedFor, parts.HasHubFilter) = (isAskedFor, true);

        // A handler of the application's own stays.
        if (services.LastOrDefault(service => service.ServiceType == typeof(HubConnectionHandler<>))?.ImplementationType == typeof(HubConnectionHandler<>))
        {
            services.AddSingleton(typeof(HubConnectionHandler<>), typeof(QuietHubHandler<>));
        }

        return signalR;
    }
}
