using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Throttle.Core;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>A test cluster as a user of Throttle.Testing builds it.</summary>
public sealed class KitCluster : IAsyncLifetime
{
    public KitCluster()
    {
        var builder = new InProcessTestClusterBuilder { Options = { ConfigureFileLogging = false } };
        Kit = builder.AddThrottle();
        Host = ClusterPorts.Build(builder);
    }

    public ThrottleTestKit Kit { get; }

    public InProcessTestCluster Host { get; }

    public IClusterClient Client => Host.Client;

    public IThrottle Throttle => Client.ServiceProvider.GetRequiredService<IThrottle>();

    public Task InitializeAsync() => Host.DeployAsync();

    public async Task DisposeAsync() => await Host.DisposeAsync();
}
