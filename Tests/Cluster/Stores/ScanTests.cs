using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>A scan of Redis has every record, or fails.</summary>
public sealed class ScanTests
{
    private const int Count = 200;

    [RedisFact]
    public async Task Scan_WhileOrAfterASlotMoves_FailsAndTheNextIsWhole()
    {
        await using var cluster = await RedisCluster.StartAsync();
        await using var store = await FillAsync(cluster.First);
        var (source, target) = (await RedisCluster.IdOfAsync(cluster.First), await RedisCluster.IdOfAsync(cluster.Second));
        var begun = await store.ScanAsync(null, null, 10);
        Assert.Equal(":0\r\n", await cluster.First.TellAsync("CLUSTER COUNTKEYSINSLOT 0"));

        await cluster.Second.TellAsync($"CLUSTER SETSLOT 0 IMPORTING {source}");
        await cluster.First.TellAsync($"CLUSTER SETSLOT 0 MIGRATING {target}");
        await Assert.ThrowsAsync<ScanInterruptedException>(() => store.ScanAsync(null, null, 10));
        await cluster.Second.TellAsync($"CLUSTER SETSLOT 0 NODE {target}");
        await cluster.First.TellAsync($"CLUSTER SETSLOT 0 NODE {target}");

        await Assert.ThrowsAsync<ScanInterruptedException>(() => store.ScanAsync(null, begun.Next, 10));
        Assert.Equal(Count, await CountAsync(store));
    }

    [RedisFact]
    public async Task Scan_OverANewConnection_FailsBecauseTheServerMayBeAnother()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var store = await FillAsync(redis);
        var begun = await store.ScanAsync(null, null, 10);

        await redis.TellAsync("CLIENT KILL SKIPME yes");
        await Eventually.IsTrueAsync(async () => await Record.ExceptionAsync(() => CountAsync(store)) is null, "the store has connected again");

        await Assert.ThrowsAsync<ScanInterruptedException>(() => store.ScanAsync(null, begun.Next, 10));
    }

    private static async Task<SharedStore> FillAsync(RedisServer redis)
    {
        var store = await StoreTests.ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        await Task.WhenAll(Enumerable.Range(0, Count).Select(key => store.WriteAsync(RecordsContract.Name($"{key}"), null, [1])));
        return store;
    }

    private static async Task<int> CountAsync(SharedStore store) => await store.PagesAsync(null, default).SelectMany(page => page).DistinctBy(raw => raw.Name).CountAsync();
}
