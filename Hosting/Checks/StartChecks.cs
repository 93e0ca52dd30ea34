using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Hosting.Checks;

/// <summary>Makes a host warn at its start of limits that have no effect.</summary>
internal static class StartChecks
{
    /// <summary>
    /// Adds the checks of both <c>[Throttle]</c> attributes. Their packages are found by name, because an application that has forgotten to register
    /// one of them has called only a method of another package.
    /// </summary>
    public static void AddAttributes(IServiceCollection services)
    {
        if (Type.GetType("Throttle.AspNetCore.Checks.EndpointCheck, Throttle.AspNetCore") is { } endpoints)
        {
            services.TryAddEnumerable(ServiceDescriptor.Singleton(typeof(IHostedService), endpoints));
        }

        if (Type.GetType("Throttle.Client.Filters.CallFilterCheck, Throttle.Client") is { } grains)
        {
            services.TryAddEnumerable(ServiceDescriptor.Singleton(typeof(IHostedService), grains));
        }
    }

    /// <summary>Registers the source of an own silo's rules.</summary>
    public static IServiceCollection AddSiloRules(IServiceCollection services, string method, Func<IServiceProvider, IRules> create)
    {
        var source = ServiceDescriptor.KeyedSingleton(SiloRules.ServiceKey, (provider, _) => create(provider));
        services.Add(source);
        AddAttributes(services);
        Warn(services, $"{method} limits nothing; call AddThrottleGrains on the silo.", () => !services.Any(IsOfGrains));
        Warn(
            services,
            $"{method} limits nothing, because a later call gives the silo other rules; remove one of the two.",
            () => services.LastOrDefault(IsSource) != source);
        return services;

        static bool IsOfGrains(ServiceDescriptor service) => service.ServiceType.FullName == "Throttle.Grains.SiloContext";

        static bool IsSource(ServiceDescriptor service) => service.ServiceKey is SiloRules.ServiceKey && service.ServiceType == typeof(IRules);
    }

    /// <summary>Logs a warning when the host starts.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="sentence">The fault and its fix.</param>
    /// <param name="isDue">Tells at the start, when all services are registered, whether the fault is there; null if it is.</param>
    public static void Warn(IServiceCollection services, string sentence, Func<bool>? isDue = null) =>
        services.AddSingleton<IHostedService>(provider => new Warning(isDue?.Invoke() == false ? null : provider.GetService<ILogger<IThrottle>>(), sentence));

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
