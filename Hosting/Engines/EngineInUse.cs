using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;

namespace Throttle.Hosting.Engines;

/// <summary>Finds the engine behind the <see cref="IThrottle"/> of a host.</summary>
/// <remarks>
/// A decorator and a fake are registered alike. But only a decorator needs the registered engine, so the host
/// never creates an engine that a fake has replaced.
/// </remarks>
internal sealed class EngineInUse
{
    // The container does not notice a cycle of factories, and would hang.
    [ThreadStatic]
    private static IServiceProvider? _resolving;

    private volatile IThrottle? _created;

    /// <summary>Notes that a host has created its registered engine, and returns that engine.</summary>
    public static TEngine Record<TEngine>(IServiceProvider services, TEngine engine)
        where TEngine : IThrottle
    {
        services.GetRequiredService<EngineInUse>()._created = engine;
        return engine;
    }

    /// <summary>Returns the engine, which the application may have created itself; null if it has another type.</summary>
    public static TEngine? Find<TEngine>(IServiceProvider services)
        where TEngine : class, IThrottle =>
        Decorators.Find<TEngine>(Resolve(services)) ?? FindRegistered(services) as TEngine;

    /// <summary>Returns the engine that one of Throttle's methods has registered; null if the host uses none.</summary>
    public static IThrottle? FindRegistered(IServiceProvider services)
    {
        // This creates the decorators, and with them their engine.
        _ = Resolve(services);
        return services.GetService<EngineInUse>()?._created;
    }

    private static IThrottle? Resolve(IServiceProvider services)
    {
        var outer = _resolving;
        if (outer == services)
        {
            throw new InvalidOperationException(
                "The constructor of the registered IThrottle needs a service that depends on it, such as IWorkQueues or IUsage; "
                + "take an IServiceProvider instead, and resolve that service at its first use.");
        }

        _resolving = services;
        try
        {
            return services.GetService<IThrottle>();
        }
        finally
        {
            _resolving = outer;
        }
    }
}
