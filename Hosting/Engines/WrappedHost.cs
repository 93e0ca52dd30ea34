using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Throttle.Hosting.Engines;

/// <summary>Puts a wrapper in the place of an application's host.</summary>
internal static class WrappedHost
{
    /// <returns>False if the services have no host that can be wrapped.</returns>
    public static bool TryReplace(IServiceCollection services, Func<IServiceProvider, IHost, IHost> wrap)
    {
        var registered = services.LastOrDefault(service => !service.IsKeyedService && service.ServiceType == typeof(IHost));
        if (registered?.ImplementationFactory is not { } create)
        {
            return false;
        }

        services.Remove(registered);
        services.AddSingleton(provider => wrap(provider, (IHost)create(provider)));
        return true;
    }

    /// <summary>Disposes of the inner host, asynchronously if it can.</summary>
    public static ValueTask DisposeAsync(IHost host)
    {
        if (host is IAsyncDisposable disposable)
        {
            return disposable.DisposeAsync();
        }

        host.Dispose();
        return ValueTask.CompletedTask;
    }
}
