using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Server.Applications;

/// <summary>The services of an application, with some added or replaced. The application's own container stays as it is.</summary>
internal sealed class ServiceOverlay(IServiceProvider application) : IKeyedServiceProvider
{
    private readonly Dictionary<Type, object?> _own = [];

    /// <summary>Adds or replaces a service; null hides it. Call it only before other threads use the overlay.</summary>
    public void Set<T>(T? service)
        where T : class => _own[typeof(T)] = service;

    /// <summary>Adds a service unless the application has one.</summary>
    public void SetDefault<T>(T? service)
        where T : class => Set(application.GetService<T>() ?? service);

    public object? GetService(Type serviceType) => _own.TryGetValue(serviceType, out var own) ? own : application.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) => application.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        application.GetRequiredKeyedService(serviceType, serviceKey);
}
