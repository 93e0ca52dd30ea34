using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Hosting.Engines;

namespace Throttle.Grains.Lifecycle;

/// <summary>Wraps the host of a silo, so that the silo stops cleanly however the host ends.</summary>
/// <remarks>
/// A host tells no service that its start has failed. It is only disposed of, and by then its container resolves
/// nothing, so Orleans can no longer deactivate a grain.
/// </remarks>
internal sealed class GuardedHost(IHost host, StopGuard guard, EarlyStop early) : IHost, IAsyncDisposable
{
    public IServiceProvider Services => host.Services;

    public static void AddTo(IServiceCollection services)
    {
        if (!WrappedHost.TryReplace(services, (provider, host) => ActivatorUtilities.CreateInstance<GuardedHost>(provider, host)))
        {
            return;
        }

        services.AddSingleton<StopGuard>();
        services.AddSingleton<EarlyStop>();
        services.AddSingleton(new ProcessorSpeed(() => Environment.CpuUsage.TotalTime));

        // Services stop in reverse order, and none may come between this one and the silo.
        var ofSilo = services.ToList().FindIndex(IsServiceOfSilo);
        var early = ServiceDescriptor.Singleton<IHostedService, EarlyStop>(provider => provider.GetRequiredService<EarlyStop>());
        services.Insert(ofSilo >= 0 ? ofSilo + 1 : services.Count, early);
    }

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        // After a signal, nobody stops the host before its start has returned, however long a service holds that up.
        Services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(() => early.BeginWatch(Services));
        try
        {
            await host.StartAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception)
        {
            await guard.StopSiloAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    public Task StopAsync(CancellationToken cancellationToken = default) => early.StopHostAsync(host, cancellationToken);

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public async ValueTask DisposeAsync()
    {
        await early.StopAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (guard.IsSiloActive)
        {
            await guard.StopSiloAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await WrappedHost.DisposeAsync(host).ConfigureAwait(false);
    }

    private static bool IsServiceOfSilo(ServiceDescriptor service) =>
        service.ServiceType == typeof(IHostedService) && service.ImplementationType?.Assembly == typeof(Silo).Assembly;
}
