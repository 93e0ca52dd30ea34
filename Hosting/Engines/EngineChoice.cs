using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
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
        RemoveLocal<IInlineLimits>(services);
        RemoveLocal<IUsage>(services);
        RemoveLocal<LocalThrottle>(services);
        if (RemoveLocal<IThrottle>(services))
        {
            StartChecks.Warn(services, $"{method} replaces AddThrottle, whose rules limit nothing; remove one of the two calls.");
        }

        var shared = ServiceDescriptor.Singleton(provider => EngineInUse.Record(provider, create(provider)));
        return TryAdd(services, method, shared);
    }

    /// <summary>Registers the in-process engine as <see cref="IThrottle"/>, unless there is one.</summary>
    /// <inheritdoc cref="TryAddShared"/>
    public static bool TryAddLocalThrottle(
        IServiceCollection services, string method, Func<IServiceProvider, IThrottle> create) =>
        TryAdd(services, method, new LocalDescriptor(typeof(IThrottle), create));

    /// <summary>Registers a service of the in-process engine, unless there is one.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="create">Creates the service. It returns null if the host has no such service.</param>
    public static void TryAddLocal<TService>(IServiceCollection services, Func<IServiceProvider, TService?> create)
        where TService : class => services.TryAdd(new LocalDescriptor(typeof(TService), create));

    /// <summary>Registers the rules of the in-process engine, unless there are rules.</summary>
    public static void TryAddLocalRules(IServiceCollection services, Func<IServiceProvider, IRules> create)
    {
        if (!services.Any(Is<IRules>))
        {
            services.AddKeyedSingleton(ISharedEngine.DeclaredKey, (provider, _) => create(provider));
            TryAddLocal(services, create);
        }
    }

    /// <summary>Removes a service if it belongs to the in-process engine.</summary>
    public static bool RemoveLocal<TService>(IServiceCollection services) =>
        services.FirstOrDefault(Is<TService>) is LocalDescriptor local && services.Remove(local);

    private static bool TryAdd(IServiceCollection services, string method, ServiceDescriptor own)
    {
        StartChecks.AddAttributes(services);
        if (services.Any(Is<IThrottle>))
        {
            StartChecks.Warn(services, $"{method} does not provide the IThrottle, because another one was registered before; remove one of the two.");
            return false;
        }

        services.TryAddSingleton<EngineInUse>();
        services.Add(own);
        StartChecks.Warn(
            services,
            $"{method} does not provide the IThrottle, because another one was registered afterwards; remove one of the two.",
            provider => IsOverridden(services, own, provider));
        return true;
    }

    /// <summary>Whether a later registration hides an engine, and does not decorate it.</summary>
    private static bool IsOverridden(IServiceCollection services, ServiceDescriptor own, IServiceProvider provider)
    {
        if (!services.Contains(own))
        {
            return false;
        }

        var last = services.Last(Is<IThrottle>);
        if (last == own)
        {
            return false;
        }

        // A scoped throttle may need a request, so the start does not create it.
        return last.Lifetime != ServiceLifetime.Singleton || EngineInUse.FindRegistered(provider) is null;
    }

    private static bool Is<TService>(ServiceDescriptor service) => !service.IsKeyedService && service.ServiceType == typeof(TService);

    private static object? Resolve(IServiceProvider provider, Type service, Func<IServiceProvider, object?> create) =>
        provider.GetService<ISharedEngine>() is { IsEnabled: true } shared ? shared.Find(service) : create(provider);

    private sealed class LocalDescriptor(Type service, Func<IServiceProvider, object?> create)
        : ServiceDescriptor(service, provider => Resolve(provider, service, create)!, ServiceLifetime.Singleton);
}
