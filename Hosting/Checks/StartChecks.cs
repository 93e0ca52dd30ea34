using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;

namespace Throttle.Hosting.Checks;

/// <summary>Makes a host warn at its start of limits that have no effect.</summary>
internal static class StartChecks
{
    private static readonly ServiceDescriptor Grains = ServiceDescriptor.Singleton(new GrainsMarker());

    /// <summary>Adds the checks of both <c>[Throttle]</c> attributes, once.</summary>
    public static void AddAttributes(IServiceCollection services) => services.AddHostedService<PackageChecks>();

    /// <summary>Notes that the host is a silo with Throttle's grains.</summary>
    public static void MarkGrains(IServiceCollection services) => services.Add(Grains);

    /// <summary>Registers the source of an own silo's rules.</summary>
    public static IServiceCollection AddSiloRules(IServiceCollection services, string method, Func<IServiceProvider, IRules> create)
    {
        var source = ServiceDescriptor.KeyedSingleton(SiloRules.ServiceKey, (provider, _) => create(provider));
        services.Add(source);
        AddAttributes(services);
        Warn(services, $"{method} limits nothing; call AddThrottleGrains on the silo.", _ => !services.Contains(Grains));
        Warn(
            services,
            $"{method} limits nothing, because a later call gives the silo other rules; remove one of the two.",
            _ => services.LastOrDefault(IsSource) != source);
        return services;

        static bool IsSource(ServiceDescriptor service) => service.ServiceKey is SiloRules.ServiceKey && service.ServiceType == typeof(IRules);
    }

    /// <summary>Logs a warning when the host starts.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="sentence">The fault and its fix.</param>
    /// <param name="isDue">Tells at the start, when all services are registered, whether the fault is there; null if it is.</param>
    public static void Warn(IServiceCollection services, string sentence, Func<IServiceProvider, bool>? isDue = null) =>
        services.AddSingleton<IHostedService>(provider => new Warning(provider, sentence, isDue));

    private sealed class GrainsMarker;

    private sealed class Warning(IServiceProvider services, string sentence, Func<IServiceProvider, bool>? isDue)
        : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken)
        {
            if (isDue is null || isDue(services))
            {
                services.GetService<ILogger<IThrottle>>()?.LogWarning("{Sentence}", sentence);
            }

            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
