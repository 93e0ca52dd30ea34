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
        Decorators.Find<TEngine>(services.GetService<IThrottle>()) ?? FindRegistered(services) as TEngine;

    /// <summary>Returns the engine that one of Throttle's methods has registered; null if the host uses none.</summary>
    public static IThrottle? FindRegistered(IServiceProvider services)
    {
        // This creates the decorators, and with them their engine.
        _ = services.GetService<IThrottle>();
        return services.GetService<EngineInUse>()?._created;
    }
}
