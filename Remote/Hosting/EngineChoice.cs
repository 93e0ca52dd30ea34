using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Queues;

namespace Throttle.Remote.Hosting;

/// <summary>
/// Chooses among several registered engines. A shared engine replaces that of <c>AddThrottle</c>, because otherwise each replica would count alone.
/// Any other throttle stays, such as the fake of a test. The remote client and the Orleans client both compile this file.
/// </summary>
internal static class EngineChoice
{
    /// <summary>Registers a shared engine as <see cref="IThrottle"/>. If one of two engines goes unused, the host logs a warning at its start.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="method">The name of the method that the application has called.</param>
    /// <param name="create">Creates the throttle.</param>
    /// <returns>Whether the engine was registered.</returns>
    public static bool TryAdd(IServiceCollection services, string method, Func<IServiceProvider, IThrottle> create)
    {
        RemoveLocal<IWorkQueues>(services);
        if (RemoveLocal<IThrottle>(services))
        {
            Warn(services, $"{method} replaces AddThrottle, whose rules limit nothing; remove one of the two calls.");
        }

        if (services.Any(Is<IThrottle>))
        {
            Warn(services, $"{method} does not provide the IThrottle, because another one was registered before; remove one of the two.");
            return false;
        }

        services.AddSingleton(create);
        return true;
    }

    /// <summary>Removes a service if <c>AddThrottle</c> has registered it.</summary>
    /// <remarks>The engines' packages do not reference one another, so a registration is recognized by the assembly of its factory.</remarks>
    public static bool RemoveLocal<TService>(IServiceCollection services) =>
        services.FirstOrDefault(Is<TService>) is { ImplementationFactory.Target: { } factory } local
        && factory.GetType().Assembly.GetName().Name is "Throttle.AspNetCore" or "Throttle.RuleFiles"
        && services.Remove(local);

    private static bool Is<TService>(ServiceDescriptor service) => !service.IsKeyedService && service.ServiceType == typeof(TService);

    private static void Warn(IServiceCollection services, string sentence) =>
        services.AddSingleton<IHostedService>(provider => new Warning(provider.GetService<ILogger<IThrottle>>(), sentence));

    private sealed class Warning(ILogger? log, string sentence) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            log?.LogWarning("{Sentence}", sentence);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
