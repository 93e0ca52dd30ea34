using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Core.Usage;
using Throttle.Server.Applications;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the console, without a <c>using</c> directive.</summary>
public static class ThrottleConsoleServiceExtensions
{
    /// <summary>
    /// Adds the services that <c>MapThrottleConsole</c> needs, and makes an engine in this process remember its recent decisions.
    /// It changes no other setting of the application. The engine may be registered before or afterwards.
    /// </summary>
    /// <param name="services">The application's services.</param>
    public static IServiceCollection AddThrottleConsole(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton<MonitorDemand>();
        services.TryAddSingleton<ConsoleServices>();
        return services.AddHostedService<ConsoleStart>();
    }
}
