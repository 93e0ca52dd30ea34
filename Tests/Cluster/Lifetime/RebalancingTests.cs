using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Shards;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>Buckets that leave a silo, for another one or to make room.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RebalancingTests
{
    private const int Keys = 900;
    private static readonly Rule Burst = LimitBy.TokenBucket("burst", 5, "5/m", "user") with { Durability = Durability.Memory };
    private static readonly Rule Daily = LimitBy.FixedWindow("daily", 100, "1d", "user");
    private static readonly Rule Late = LimitBy.TokenBucket("late", 5, "5/m", "visitor") with { Durability = Durability.Memory };

    [Fact]
    public async Task Join_OfTwoSilos_GivesEachItsShareOfTheLiveKeysWithTheirCounts()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Burst, Daily, Late],
            Buckets = options =>
            {
                options.RebalanceInterval = TimeSpan.FromMilliseconds(200);
                options.OpensUnusedShards = true;
            },
        });
        ThrottleRequest[] requests = [.. Enumerable.Range(0, Keys).Select(i => new ThrottleRequest([("user", $"{i}")]))];
        await cluster.Throttle.ReserveEachAsync(requests);

        await cluster.Host.StartSilosAsync(2);
        await cluster.Throttle.ReserveEachAsync(requests);

        // A moved bucket belongs where a new bucket of its key begins.
        await cluster.Throttle.ReserveEachAsync([.. Enumerable.Range(0, Keys).Select(i => new ThrottleRequest([("visitor", $"{i}")]))]);
        OwnedBuckets[] silos = [.. cluster.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<OwnedBuckets>())];
        SiloAddress[] addresses = [.. cluster.Silos.Select(silo => silo.SiloAddress)];
        await Eventually.IsTrueAsync(
            () => silos[0].Shards.All.All(
                shard => silos[Array.IndexOf(addresses, ShardHome.Of(shard.Number, addresses))].Shards[shard.Number].State == ShardState.Open),
            "each shard is open on its home");
        Assert.All(silos, silo => Assert.InRange(KeysOf(silo, Burst).Length, Keys / 4, Keys / 2));
        Assert.All(silos, silo => Assert.Equal([KeysOf(silo, Burst), KeysOf(silo, Burst)], [KeysOf(silo, Late), KeysOf(silo, Daily)]));
        Assert.Equal(Keys, silos.Sum(silo => KeysOf(silo, Burst).Length));
        Assert.All(await cluster.Throttle.ReserveEachAsync(requests), decision => Assert.Equal([2, 97], decision.Rules.Select(rule => rule.Limiter.Remaining)));
    }

    [Fact]
    public async Task Join_GetsItsEmptyShardsAtOnce_AndTheOthersOnlyAfterThePause()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Burst],
            Buckets = options =>
            {
                options.RebalanceInterval = TimeSpan.FromDays(1);
                options.OpensUnusedShards = true;
            },
        });
        await cluster.Throttle.ReserveEachAsync([.. Enumerable.Range(0, 30).Select(i => new ThrottleRequest([("user", $"{i}")]))]);
        var first = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>();
        var empty = first.Shards.All.Where(shard => !shard.HasBuckets).Select(shard => shard.Number).ToList();

        var joined = (await cluster.Host.StartSilosAsync(1))[0];

        var second = joined.ServiceProvider.GetRequiredService<OwnedBuckets>();
        SiloAddress[] addresses = [.. cluster.Silos.Select(silo => silo.SiloAddress)];
        var share = empty.FindAll(shard => ShardHome.Of(shard, addresses).Equals(joined.SiloAddress));
        await Eventually.IsTrueAsync(() => share.TrueForAll(shard => second.Shards[shard].State == ShardState.Open), "its shards are open");
        Assert.Equal(30, KeysOf(first, Burst).Length);
    }

    [Fact]
    public async Task Acquire_MoreStoredKeysThanRoom_CountsEveryOneExactly()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Burst, Daily], Buckets = options => options.MaxBuckets = 24 });
        for (var round = 0; round < 3; round++)
        {
            for (var key = 0; key < 40; key++)
            {
                for (var call = 1; call <= 2; call++)
                {
                    var decision = await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", $"{key}")]);
                    Assert.Equal([5 - call, 100 - (2 * round) - call], decision.Rules.Select(rule => rule.Limiter.Remaining));
                }

                await cluster.AdvanceAsync(TimeSpan.FromSeconds(8));
            }
        }

        Assert.InRange(cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>().Count, 1, 24);
    }

    private static string[] KeysOf(OwnedBuckets silo, Rule rule) => silo.KeysOf(rule.Id, after: null, Keys);
}
