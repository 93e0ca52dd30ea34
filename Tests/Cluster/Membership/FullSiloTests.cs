using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Grains.Buckets;
using Throttle.Grains.Lifecycle;
using Throttle.Grains.Outages;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>One silo gets the buckets of three, which do not fit into its memory.</summary>
[Trait("Category", "Exhaustive")]
public sealed class FullSiloTests
{
    private const int Users = 6_000;
    private const long MemoryBytes = 2_000_000;

    private static readonly Rule Flood = LimitBy.TokenBucket("flood", 2, "1/m", "user") with { Durability = Durability.Memory };
    private static readonly Rule Paid = LimitBy.Credits("paid", 5, 5, "account") with { OnError = OnError.Deny };

    private readonly ClusterSetup _setup = new() { Silos = 3, Rules = [Flood, Paid] };

    [Fact]
    public async Task Start_WithTheSnapshotsOfThree_KeepsEveryCountWithinItsMemory()
    {
        await FillAndStopAsync();

        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes));

        await AssertOneLeftAsync(cluster);
        await AssertRoomForOthersAsync(cluster);
    }

    [Fact]
    public async Task Restarts_WithMoreRowsThanFitEvenCompressed_KeepEveryCount()
    {
        await FillAndStopAsync();

        for (var start = 0; start < 2; start++)
        {
            await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes / 3));
            await AssertOneLeftAsync(cluster);
            await cluster.Host.StopClusterClientAsync();
            await cluster.Host.StopSiloAsync(cluster.Silos[0]);
        }
    }

    [Fact]
    public async Task Start_WithMoreBucketsThanItsMaximum_KeepsEveryCount()
    {
        await FillAndStopAsync();

        var small = _setup with { Silos = 1, Buckets = options => options.MaxBuckets = 100 };
        await using var cluster = await ThrottleCluster.StartAsync(small);

        await AssertOneLeftAsync(cluster);
    }

    [Fact]
    public async Task Handover_OfMoreThanFits_LeavesOtherRulesTheirRoom()
    {
        await FillAndStopAsync();
        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes) with { Silos = 3 });
        await AssertOneLeftAsync(cluster);

        await cluster.Host.StopSiloAsync(cluster.Silos[2]);
        await cluster.Host.StopSiloAsync(cluster.Silos[1]);

        await AssertOneLeftAsync(cluster);
        await AssertRoomForOthersAsync(cluster);
    }

    [Fact]
    public async Task PackedShards_AskedForAllAtOnce_AreUnpackedOnlyAsFarAsTheyFit()
    {
        await FillAndStopAsync();
        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes));
        var services = cluster.Silos[0].ServiceProvider;
        var host = services.GetRequiredService<ShardHost>();
        var shards = services.GetRequiredService<OwnedBuckets>().Shards.All.Where(shard => shard.PackedCount > 0).ToList();
        var packed = shards.Sum(shard => shard.PackedCount);

        await Task.WhenAll(shards.Select(shard => host.TakePageAsync(shard.Number, cluster.Silos[0].SiloAddress, ShardPage.None)));

        var unpacked = packed - shards.Sum(shard => shard.PackedCount);
        Assert.InRange(unpacked * ShardItem.BytesWithoutData, 1, MemoryBytes / 16);
        await AssertOneLeftAsync(cluster);
    }

    [Fact]
    public async Task Stop_WithPackedRows_HasTimeForThem()
    {
        await FillAndStopAsync();

        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes));

        var services = cluster.Silos[0].ServiceProvider;
        Assert.Equal(TimeSpan.FromSeconds(3), services.GetRequiredService<StopGuard>().TimeForBuckets);
        Assert.Equal(Users, services.GetRequiredService<ThrottleInstruments>().CountBuckets());
    }

    [Fact]
    public async Task Sweep_AfterPacksHaveTakenTheFreeRoom_GivesItBackToOtherRules()
    {
        await FillAndStopAsync();
        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes));
        var services = cluster.Silos[0].ServiceProvider;
        var owned = services.GetRequiredService<OwnedBuckets>();
        var memory = owned.Room.Memory;

        // As the packs of further silos would.
        memory.Add(MemoryBytes / 2);
        await services.GetRequiredService<RowSweep>().SweepAsync();

        Assert.InRange(memory.Free, 1, MemoryBytes);
        await AssertRoomForOthersAsync(cluster);
        await AssertOneLeftAsync(cluster);
    }

    [Fact]
    public async Task PackedRows_AreListedAndEndWhenTheyHaveRefilled()
    {
        await FillAndStopAsync();
        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes));
        await AssertOneLeftAsync(cluster);
        var services = cluster.Silos[0].ServiceProvider;
        var owned = services.GetRequiredService<OwnedBuckets>();
        Assert.Equal(Users, owned.KeysOf("flood", after: null, Users + 1).Length);
        Assert.Contains("more than fit", services.GetRequiredService<SiloHealth>().Warning);

        await cluster.AdvanceAsync(TimeSpan.FromHours(1));
        await services.GetRequiredService<RowSweep>().SweepAsync();

        Assert.Equal(0, owned.PackedCount);
        Assert.Null(services.GetRequiredService<SiloHealth>().Warning);
    }

    [Theory]
    [InlineData(1, 0, true)]
    [InlineData(2, 0, true)]
    [InlineData(1, 1, false)]
    [InlineData(2, 2, false)]
    public async Task Shard_RestoredFromPacks_IsWholeOnlyWithEachRowOfItsSeal(int copies, int missing, bool isWhole)
    {
        const long LatestLoss = 7;
        await FillAndStopAsync();
        await using var cluster = await ThrottleCluster.StartAsync(Small(MemoryBytes));
        await AssertOneLeftAsync(cluster);
        var owned = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>();
        var rows = owned.Shards.All.SelectMany(any => any.Parcel).Take(2).ToArray();
        var shard = new Shard(0, owned);
        shard.Start(ShardState.Closed);

        for (var copy = 0; copy < copies; copy++)
        {
            shard.Restore(new(0, [], new(rows.Length + missing, LostAt: 0)), PackedRows.Pack(rows, owned.Serializer, owned.Spill));
        }

        var placed = shard.TryOpen(claim: null, LatestLoss)!;

        Assert.Equal(isWhole ? 0 : LatestLoss, shard.LostAt);
        Assert.Equal(2, placed.Count + shard.PackedCount);
    }

    [Fact]
    public async Task Start_WithFarTooLittleMemory_FailsAndKeepsTheSnapshots()
    {
        await FillAndStopAsync();

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => ThrottleCluster.StartAsync(Small(10_000)));

        Assert.Contains("heap limit", $"{failure}");
        await using var cluster = await ThrottleCluster.StartAsync(_setup with { Silos = 1 });
        await AssertOneLeftAsync(cluster);
    }

    private static async Task<List<Decision>> AskAllAsync(ThrottleCluster cluster, long cost)
    {
        var decisions = new List<Decision>();
        foreach (var users in Enumerable.Range(0, Users).Chunk(100))
        {
            var requests = Array.ConvertAll(users, user => new ThrottleRequest([("user", $"{user}")], cost));
            decisions.AddRange(await cluster.Throttle.ReserveEachAsync(requests));
        }

        return decisions;
    }

    private static async Task TakeOneAsync(ThrottleCluster cluster) =>
        Assert.All(await AskAllAsync(cluster, 1), decision => Assert.True(decision is { IsAllowed: true, Error: null }));

    private static async Task AssertOneLeftAsync(ThrottleCluster cluster) =>
        Assert.Equal(Users, (await AskAllAsync(cluster, 2)).Count(decision => decision is { IsAllowed: false, Error: null, Remaining: 1 }));

    private static async Task AssertRoomForOthersAsync(ThrottleCluster cluster)
    {
        var owned = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>();
        Assert.InRange(owned.PackedCount, 1, Users);
        Assert.InRange(owned.Count, 1, Users - 1);
        for (var account = 0; account < 20; account++)
        {
            Assert.True((await cluster.Throttle.AcquireAsync([("account", $"{account}")])).IsAllowed);
        }
    }

    private ClusterSetup Small(long memoryBytes) => _setup with
    {
        Silos = 1,
        Buckets = options => (options.MemoryBytes, options.AreRowsLight) = (memoryBytes, true),
    };

    private async Task FillAndStopAsync()
    {
        await using var cluster = await ThrottleCluster.StartAsync(_setup);
        await TakeOneAsync(cluster);
        await cluster.Host.StopClusterClientAsync();
        await Task.WhenAll(cluster.Silos.Select(cluster.Host.StopSiloAsync));
    }
}
