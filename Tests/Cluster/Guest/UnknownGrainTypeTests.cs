using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Core.Audit;
using Throttle.Core.Queues;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>
/// An Orleans client that has refreshed its grain types while the last silo stopped knows none until its next refresh.
/// </summary>
public sealed class UnknownGrainTypeTests : ShopHosts
{
    [RedisFact]
    public async Task Client_ThatKnowsNoGrainType_ReachesEveryGrain()
    {
        var port = FreePorts.Take();
        await using var app = Build(silo => silo
            .Configure<EndpointOptions>(endpoints => endpoints.GatewayPort = port)
            .AddIncomingGrainCallFilter(SendEmptyManifestAsync));
        await app.StartAsync();
        using var client = new HostBuilder()
            .UseOrleansClient(orleans => orleans.UseLocalhostClustering(port, "shop", "shop").Services.AddThrottleClient())
            .Build();
        await client.StartAsync();
        var grains = client.Services.GetRequiredService<IGrainFactory>();
        Assert.Throws<ArgumentException>(() => grains.GetGrain<IAuditGrain>(IAuditGrain.Key));

        Assert.True((await grains.GetTokenBucket("closed", "ann").AcquireAsync()).IsAllowed);
        Assert.Empty((await client.Services.GetRequiredService<IAuditLog>().ListAsync(null, 10)).Entries);
        Assert.NotNull(await client.Services.GetRequiredService<IUsage>().GetAsync());
        Assert.False(await grains.GetBatchGrain(1).IsSilentAsync(0));
        var queues = client.Services.GetRequiredService<IWorkQueues>();
        await queues.EnqueueAsync("mail", "ann", new Work("hello", new byte[1]));
        Assert.Equal(1, await queues.ClearAsync("mail", "ann"));
        Assert.Equal(0, await queues.RetryDeadLettersAsync("mail"));
        await client.StopAsync();
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task GrainTypes_OfTheFallback_AreThoseOfASilo()
    {
        await using var app = await StartAsync();
        var grains = app.Services.GetRequiredService<IGrainFactory>();

        Assert.All(
            Grains.Interfaces.GrainFactoryExtensions.GrainTypes,
            pair => Assert.Equal(pair.Value, grains.GetGrain(pair.Key, "key").GetGrainId().Type.ToString()));
    }

    private static async Task SendEmptyManifestAsync(IIncomingGrainCallContext call)
    {
        await call.Invoke();
        if (call.Result is ClusterManifestUpdate update)
        {
            call.Result = new ClusterManifestUpdate(update.Version, update.SiloManifests.Clear(), includesAllActiveServers: true);
        }
    }
}
