using Throttle.Core.Rules;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Ownership;

namespace Throttle.Tests.Cluster.Shards;

/// <summary>The transitions of one shard, without a silo.</summary>
public sealed class ShardTests
{
    private static readonly Rule Slow = LimitBy.TokenBucket("slow", 10, "1/h", "user") with { Durability = Durability.Memory };

    [Fact]
    public Task TakePage_OfASiloWithAClaim_IsRefusedUntilTheClaimEnds() => RunAsync((owned, shard) =>
    {
        var claim = new object();
        shard.Close();
        Assert.True(shard.TryBegin(claim));

        Assert.Equal((null, null, false), (shard.Consent(), shard.TryTakePage(ShardPage.None, out _), shard.IsEmpty));

        shard.End(claim);
        Assert.True(shard.Consent());
        Assert.Single(shard.TryTakePage(ShardPage.None, out _)!.Items);
    });

    [Fact]
    public Task Add_AfterTheFirstPage_IsRefused() => RunAsync((owned, shard) =>
    {
        shard.TryTakePage(ShardPage.None, out _);

        Assert.False(shard.TryAdd(owned.TableOf("other"), "2", Row()));
        Assert.Equal(["slow/2"], owned.GrainKeys);
    });

    [Fact]
    public Task TakePage_NotAcknowledged_IsSentAgain() => RunAsync((owned, shard) =>
    {
        var page = shard.TryTakePage(ShardPage.None, out _)!;

        Assert.Same(page, shard.TryTakePage(page.Id + 1, out _));
        Assert.Empty(shard.TryTakePage(page.Id, out _)!.Items);
        Assert.False(shard.HasBuckets);
    });

    [Fact]
    public Task TakePage_OfAnEmptyShard_KeepsTheSealUntilItIsAcknowledged() => RunAsync((owned, shard) =>
    {
        var empty = owned.Shards[shard.Number ^ 1];
        empty.TryOpen(claim: null, latestLoss: 5);
        empty.TryTakePage(ShardPage.None, out _);

        var repeated = empty.TryTakePage(ShardPage.None, out _)!;

        Assert.Equal(new ShardSeal(0, 5), repeated.Seal);
        Assert.True(empty.IsHeld);
        Assert.Equal(0, empty.TryTakePage(repeated.Id, out _)!.Id);
        Assert.False(empty.IsHeld);
    });

    [Fact]
    public Task Acknowledgement_AfterAnOpeningOfThisSilo_DeletesNothing() => RunAsync((owned, shard) =>
    {
        var (page, claim) = (shard.TryTakePage(ShardPage.None, out _)!, new object());
        Assert.True(shard.TryBegin(claim));
        shard.TryReceive(claim, page);
        shard.End(claim);

        Assert.Equal(page.Items, shard.TryTakePage(page.Id, out _)!.Items);
    });

    [Fact]
    public Task Page_ForAnOpeningThatHasEnded_IsDropped() => RunAsync((owned, shard) =>
    {
        var (page, earlier) = (shard.TryTakePage(ShardPage.None, out _)!, new object());
        shard.TryTakePage(page.Id, out _);
        Assert.True(shard.TryBegin(earlier));
        shard.End(earlier);
        Assert.True(shard.TryBegin(new object()));

        Assert.False(shard.TryReceive(earlier, page));
        Assert.Null(shard.TryOpen(earlier, latestLoss: 0));
        Assert.Equal((false, ShardState.Closed), (shard.HasBuckets, shard.State));
    });

    [Fact]
    public Task TakePage_ManyRows_SendsEachOnceInSeveralPages() => RunAsync((owned, shard) =>
    {
        for (var rule = 0; rule < 4_999; rule++)
        {
            Assert.True(shard.TryAdd(owned.TableOf($"rule-{rule}"), "2", Row()));
        }

        var sizes = new List<int>();
        for (var page = shard.TryTakePage(ShardPage.None, out _)!; page.Items.Length > 0 && sizes.Count < 10; page = shard.TryTakePage(page.Id, out _)!)
        {
            sizes.Add(page.Items.Length);
        }

        Assert.Equal([2_000, 2_000, 1_000], sizes);
    });

    [Theory]
    [InlineData(true, true, 5)]
    [InlineData(false, true, 9)]
    [InlineData(true, false, 9)]
    public Task Open_AfterALossInTheCluster_CountsItUnlessTheShardHasArrivedWhole(bool hasRows, bool hasSeal, long lostAt) => RunAsync((owned, shard) =>
    {
        shard.TryOpen(claim: null, latestLoss: 5);
        var page = shard.TryTakePage(ShardPage.None, out _)!;
        shard.TryTakePage(page.Id, out _);

        shard.TryReceive(claim: null, new(page.Id, hasRows ? page.Items : [], hasSeal ? page.Seal : null));
        shard.TryOpen(claim: null, latestLoss: 9);

        Assert.Equal(lostAt, shard.LostAt);
    });

    private static StoredRow Row() => new(remaining: 3, endsAt: long.MaxValue, needsGrain: false);

    /// <summary>Runs a test on an open shard with the row slow/2.</summary>
    private static Task RunAsync(Action<OwnedBuckets, Shard> test) => OwnerBench.RunAsync(Slow, bench =>
    {
        var owned = bench.Owner.Context.Owned;
        var shard = owned.Shards.Of(Slow.Id, "2");
        Assert.True(shard.TryAdd(owned.TableOf(Slow.Id), "2", Row()));
        test(owned, shard);
        return Task.CompletedTask;
    });
}
