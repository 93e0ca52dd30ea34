using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains.Storage;
using Throttle.Server.Hosting;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

[Trait("Category", "Exhaustive")]
public sealed class RedisRightsTests
{
    internal static string UserOfTheManual => File.ReadLines(Path.Combine(Repository.Root, "docs", "storage.md"))
        .First(line => line.StartsWith("ACL SETUSER", StringComparison.Ordinal));

    [RedisFact]
    public async Task Server_WithoutARightThatItsClientWouldNotReport_NamesItAndWritesNothing()
    {
        await using var redis = await RedisServer.StartAsync();
        var url = $"redis://throttle:PASSWORD@127.0.0.1:{redis.Port}/2?{Patience.OfRedisUrl}";
        foreach (var command in new[] { "SELECT", "EVALSHA" })
        {
            await redis.TellAsync($"{UserOfTheManual} -{command}");
            await using var refused = new DataServer { SharedStore = ("Cluster:Redis", url) };

            var failure = await Assert.ThrowsAsync<ServerStartException>(() => refused.StartAsync());

            Assert.Contains($"grant {command}", failure.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("keys=", await redis.TellAsync("INFO keyspace"), StringComparison.Ordinal);
        }

        await redis.TellAsync($"{UserOfTheManual} -evalsha -script");
        await using var server = new DataServer { SharedStore = ("Cluster:Redis", url) };
        await server.StartAsync();
        await server.SendAllAsync("POST /v1/buckets/prepaid/a/credit {'permits':5}");
        Assert.Contains("db2:", await redis.TellAsync("INFO keyspace"), StringComparison.Ordinal);
    }

    [RedisFact]
    public async Task Server_WithTheRightsOfTheManual_WorksAndWarnsOfWhatIsMissing()
    {
        await using var redis = await RedisServer.StartAsync("--appendonly", "yes");
        Assert.Equal("+OK\r\n", await redis.TellAsync(UserOfTheManual));
        await using var server = new DataServer { SharedStore = ("Cluster:Redis", $"redis://throttle:PASSWORD@127.0.0.1:{redis.Port}?{Patience.OfRedisUrl}") };
        await server.StartAsync();
        await server.SendAllAsync("POST /v1/buckets/prepaid/a/credit {'permits':5}", "GET /v1/buckets/prepaid", "POST /v1/erase {'value':'a'}");
        Assert.Null(server.Server.Services.GetRequiredService<INodeState>().Warning);

        await server.StopAsync();
        await redis.TellAsync("FLUSHALL\r\nACL SETUSER throttle -scan\r\nCONFIG SET maxmemory-policy allkeys-lru");
        await server.StartAsync();
        await server.SendAsync("GET /v1/buckets/prepaid", 503);
        Assert.Null(server.Server.Services.GetRequiredService<IStoreHealth>().Problem);
        ApprovedMessages.Expect("redis risks", server.Server.Services.GetRequiredService<INodeState>().Warning);

        await server.StopAsync();
        await redis.TellAsync("ACL SETUSER throttle -hset");
        var failure = await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync());
        Assert.Contains("grant HSET", failure.Message, StringComparison.Ordinal);

        await redis.TellAsync("ACL SETUSER throttle +hset -eval -evalsha");
        Assert.Contains("lacks a right", (await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync())).Message, StringComparison.Ordinal);
    }
}
