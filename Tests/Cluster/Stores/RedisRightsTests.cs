using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains.Storage;
using Throttle.Server.Hosting;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Stores;

[Trait("Category", "Exhaustive")]
public sealed class RedisRightsTests
{
    [RedisFact]
    public async Task Server_WithTheRightsOfTheManual_WorksAndWarnsOfWhatIsMissing()
    {
        await using var redis = await RedisServer.StartAsync();
        var rights = File.ReadLines(Path.Combine(Repository.Root, "docs", "storage.md")).SkipWhile(line => !line.StartsWith("ACL SETUSER", StringComparison.Ordinal)).First();
        Assert.Equal("+OK\r\n", await redis.TellAsync(rights));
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
        await redis.TellAsync("ACL SETUSER throttle -eval -evalsha");
        Assert.Contains("lacks a right", (await Assert.ThrowsAsync<ServerStartException>(() => server.StartAsync())).Message, StringComparison.Ordinal);
    }
}
