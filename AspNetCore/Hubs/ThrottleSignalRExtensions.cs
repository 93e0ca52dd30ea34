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
    /// </remarks>
    public static ISignalRServerBuilder AddThrottle(this ISignalRServerBuilder signalR)
    {
        ArgumentNullException.ThrowIfNull(signalR);
        if (!signalR.Services.Any(service => service.ServiceType == typeof(ThrottleHubFilter)))
        {
            ThrottleApplication.AddThrottleMiddleware(signalR.Services).AddSingleton<ThrottleHubFilter>().Configure<HubOptions>(hubs => hubs.AddFilter<ThrottleHubFilter>());
        }

        return signalR;
    }
}
