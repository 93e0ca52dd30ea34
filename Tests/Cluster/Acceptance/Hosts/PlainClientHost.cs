using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.TestingHost;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Connects a second client to a test cluster. It has no service of Throttle.</summary>
internal static class PlainClientHost
{
    public static Task<IHost> StartAsync(ThrottleCluster cluster, TimeProvider clock)
    {
        var builder = new HostBuilder().UseOrleansClient(client =>
        {
            UseTransportOf(cluster.Host, client);
            client.UseStaticClustering([.. cluster.Silos.Select(silo => silo.GatewayAddress.Endpoint)]);
            client.Configure<ClusterOptions>(options =>
            {
                options.ClusterId = cluster.Host.Options.ClusterId;
                options.ServiceId = cluster.Host.Options.ServiceId;
            });
            client.AddOutgoingGrainCallFilter(cluster.Calls);
            client.Services.AddKeyedSingleton(TimeProviderNames.Grains, clock);
        });
        return builder.StartAsync();
    }

    // The silos of a test cluster have no sockets, and Orleans offers its transport in memory only to its own client.
    private static void UseTransportOf(InProcessTestCluster cluster, IClientBuilder client)
    {
        var field = typeof(InProcessTestCluster).GetField("_transportHub", BindingFlags.Instance | BindingFlags.NonPublic)!;
        var hub = field.GetValue(cluster)!;
        var extensions = hub.GetType().Assembly.GetType("Orleans.TestingHost.InMemoryTransport.InMemoryTransportExtensions")!;
        var use = extensions.GetMethod("UseInMemoryConnectionTransport", [typeof(IClientBuilder), hub.GetType()])!;
        use.Invoke(null, [client, hub]);
    }
}
