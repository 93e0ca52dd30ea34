using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Client.Filters;
using Throttle.Hosting.Checks;

namespace Orleans.Hosting;

/// <summary>Limits calls to the application's own grains.</summary>
public static class ThrottleCallFilterExtensions
{
    /// <summary>Enforces <see cref="ThrottleAttribute"/> with the silo's <c>IThrottle</c>, of any kind. Calling this method again has no effect.</summary>
    /// <param name="silo">The silo.</param>
    /// <exception cref="OrleansConfigurationException">At start: an attribute is invalid, or the silo has no throttle.</exception>
    public static ISiloBuilder AddThrottleCallFilter(this ISiloBuilder silo)
    {
        ArgumentNullException.ThrowIfNull(silo);
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, ThrottleCallFilter>());
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, ThrottleCallFilter>());
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, ThrottledRulesCheck>());
        StartChecks.AddAttributes(silo.Services);
        return silo;
    }
}
