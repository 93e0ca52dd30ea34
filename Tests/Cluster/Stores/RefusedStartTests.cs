using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains.Membership;
using Throttle.Server;
using Throttle.Server.Hosting;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>A server whose start fails after it has entered the membership table.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RefusedStartTests
{
    [RedisFact]
    public async Task Server_RefusedOnRedis_MarksItselfDead()
    {
        await using var redis = await RedisServer.StartAsync();
        await RunAsync(("Cluster:Redis", redis.ConnectionString));
    }

    [PostgresFact]
    public async Task Server_RefusedOnPostgres_MarksItselfDead()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await RunAsync(("Cluster:Postgres", postgres.ConnectionString));
    }

    private static async Task RunAsync((string, string) store)
    {
        await using var running = await StartAsync(store, SiloRelease.Own);

        await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(store, new(new(9, 1, 0), new(9, 0, 0))));

        var table = await running.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);
        Assert.Equal([SiloStatus.Active, SiloStatus.Dead], table.Members.Select(member => member.Item1.Status).Order());
    }

    private static Task<ThrottleServer> StartAsync((string, string) store, SiloRelease release) => SiloServer.StartAsync(
        [store, ("Cluster:SiloPort", $"{FreePorts.Take()}")], addServices: services => services.AddSingleton(release));
}
