using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Applications;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps the console, without a <c>using</c> directive.</summary>
public static class ThrottleConsoleEndpointExtensions
{
    /// <summary>
    /// Maps the console to <c>PREFIX/console</c>, and the admin API to <c>PREFIX/v1</c>. The prefix itself leads to the console.
    /// Every request gets 403 unless the result or an enclosing group has <c>RequireAuthorization</c> or <c>AllowAnonymous</c>.
    /// </summary>
    /// <remarks>A user whom the policy admits may read and change everything. A fallback policy does not open the console.</remarks>
    /// <param name="endpoints">The application, or a group of its routes.</param>
    /// <param name="prefix">The start of all paths, such as <c>/throttle</c>.</param>
    /// <returns>A builder whose conventions apply to the page and to the API.</returns>
    /// <exception cref="InvalidOperationException"><c>AddThrottleConsole</c> was not called, or there is no engine with rules.</exception>
    public static IEndpointConventionBuilder MapThrottleConsole(this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string prefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        var services = endpoints.ServiceProvider.GetService<ConsoleServices>()
            ?? throw new InvalidOperationException("MapThrottleConsole lacks its services; call builder.Services.AddThrottleConsole().");
        var guard = new ConsoleGuard(services.Provider, prefix);
        var group = guard.MapGroup(endpoints);
        ConsoleEndpoints.Map(new OverlayRoutes(group, services.Provider));
        return group;
    }
}
