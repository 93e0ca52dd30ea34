using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Grains.Lifecycle;
using Throttle.Hosting.Engines;

namespace Throttle.Replicas;

/// <summary>Wraps the application's host, so that open requests end while the private silo can still settle their holds and leases.</summary>
internal sealed class ReplicaHost(IHost host, ReplicaLifetime lifetime) : IHost, IAsyncDisposable
{
    public IServiceProvider Services => host.Services;

    public static void AddTo(IServiceCollection services) =>
        WrappedHost.TryReplace(services, (provider, host) => new ReplicaHost(host, provider.GetRequiredService<ReplicaLifetime>()));

    public Task StartAsync(CancellationToken cancellationToken = default) => host.StartAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken = default)
    {
        var early = lifetime.Silo?.Find<EarlyStop>();
        return early is null ? host.StopAsync(cancellationToken) : early.StopHostAsync(host, cancellationToken);
    }

    public void Dispose() => host.Dispose();

    public ValueTask DisposeAsync() => WrappedHost.DisposeAsync(host);
}
