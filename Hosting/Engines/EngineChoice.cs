using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Hosting.Checks;

namespace Throttle.Hosting.Engines;

/// <summary>
/// Chooses among several registered engines. A shared engine replaces that of <c>AddThrottle</c>, because otherwise each replica would count alone.
/// Any other throttle stays, such as the fake of a test. If an engine goes unused, the host logs a warning at its start.
/// </summary>
internal static class EngineChoice
{
    /// <summary>Registers a shared engine as <see cref="IThrottle"/>.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="method">The name of the method that the application has called.</param>
    /// <param name="create">Creates the throttle.</param>
    /// <returns>Whether the engine was registered.</returns>
    public static bool TryAddShared(IServiceCollection services, string method, Func<IServiceProvider, IThrottle> create)
    {
        RemoveLocal<IWorkQueues>(services);
        if (RemoveLocal<IThrottle>(services))
        {
            StartChecks.Warn(services, $"{method} replaces AddThrottle, whose rules limit nothing; remove one of the two calls.");
        }

        return TryAdd(services, method, create);
    }

    /// <summary>Registers an engine as <see cref="IThrottle"/>, unless there is one.</summary>
    /// <inheritdoc cref="TryAddShared"/>
    public static bool TryAdd(IServiceCollection services, string method, Func<IServiceProvider, IThrottle> create)
    {
        StartChecks.AddAttributes(services);
        if (services.Any(Is<IThrottle>))
        {
            StartChecks.Warn(services, $"{method} does not provide the IThrottle, because another one was registered before; remove one of the two.");
            return false;
        }

        var own = ServiceDescriptor.Singleton(create);
        services.Add(own);
        StartChecks.Warn(
            services,
            $"{method} does not provide the IThrottle, because another one was registered afterwards; remove one of the two.",
            () => services.Contains(own) && services.Last(Is<IThrottle>) != own);
        return true;
    }

    /// <summary>Removes a service if <c>AddThrottle</c> has registered it.</summary>
    /// <remarks>The engines' packages do not reference one another, so a registration is recognized by the assembly of its factory.</remarks>
    public static bool RemoveLocal<TService>(IServiceCollection services) =>
        services.FirstOrDefault(Is<TService>) is { ImplementationFactory.Target: { } factory } local
        && factory.GetType().Assembly.GetName().Name is "Throttle.AspNetCore" or "Throttle.RuleFiles" or "Throttle.Hosting"
        && services.Remove(local);

    private static bool Is<TService>(ServiceDescriptor service) => !service.IsKeyedService && service.ServiceType == typeof(TService);
}
