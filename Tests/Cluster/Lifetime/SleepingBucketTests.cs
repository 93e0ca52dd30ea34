using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>Buckets that sleep as rows.</summary>
[Trait("Category", "Exhaustive")]
public class SleepingBucketTests
{
    protected static readonly Rule Slow = LimitBy.TokenBucket("slow", 10, "1/h", "user") with { Durability = Durability.Memory, OnError = OnError.Deny };

    [Fact]
    public async Task GrainCall_SleepingBucket_TakesTheRow()
    {
        await using var cluster = await StartAsync();
        await FallAsleepAsync(cluster, 1);

        var reply = await cluster.Bucket("slow", "0").AcquireAsync();

        Assert.Equal(6, reply.Remaining);
        Assert.Equal((0, -1), (await cluster.TakeAsync("0", 6), await cluster.TakeAsync("0")));
    }

    [Fact]
    public async Task Sweep_BucketIsFullAgain_DropsItsRowAndNoOther()
    {
        await using var cluster = await StartAsync();
        await FallAsleepAsync(cluster, 5);
        await cluster.TakeAsync("longer", 4);
        await cluster.SweepUntilAsync();

        await cluster.AdvanceAsync(TimeSpan.FromHours(3));

        await Eventually.IsTrueAsync(() => cluster.Silos[0].Owned().Count == 1, "one row is left");
        Assert.Equal(1, cluster.Silos[0].Sleeping());
        Assert.Equal(8, await cluster.TakeAsync("longer"));
    }

    [Fact]
    public async Task Sweep_SoonAfterThereWereManyRows_DropsEveryFullOne()
    {
        await using var cluster = await StartAsync(options => options.FewActivations = 20);
        await cluster.UseAsync(LimitBy.TokenBucket("fast", 10, "1/s", "user"));
        var sweep = cluster.Silos[0].ServiceProvider.GetRequiredService<RowSweep>();
        for (var key = 0; key < 100; key++)
        {
            await cluster.TakeAsync($"{key}");
        }

        await sweep.SweepAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        await Eventually.IsTrueAsync(() => cluster.Silos[0].Sleeping() == 0, "no row is left");
    }

    [Fact]
    public async Task Acquire_NewKeyAfterALoss_StartsWithTheRefillSinceThen()
    {
        await using var cluster = await StartAsync();
        var shard = cluster.Silos[0].Owned().Shards.Of(Slow.Id, "1");

        // The shard leaves for a silo that is lost, and opens here again.
        var page = shard.TryTakePage(ShardPage.None, out _)!;
        shard.TryTakePage(page.Id, out _);
        shard.TryOpen(claim: null, latestLoss: cluster.Time.GetUtcNow().AddHours(-2).UtcTicks);

        Assert.Equal((1, 0, -1), (await cluster.TakeAsync("1"), await cluster.TakeAsync("1"), await cluster.TakeAsync("1")));
    }

    [Fact]
    public async Task ListAndErase_SleepingBuckets_IncludeThem()
    {
        await using var cluster = await StartAsync();
        await FallAsleepAsync(cluster, 3);
        var services = cluster.Silos[0].ServiceProvider;

        await services.GetRequiredService<IErasure>().EraseAsync(new(cluster.Rules.Current, "1", null), [], isDryRun: false, default);
        var page = await services.GetRequiredService<IBucketList>().ListAsync("slow", null, 10);

        Assert.Equal([("0", 7L), ("2", 7L)], page!.Buckets.Select(bucket => (bucket.Key, bucket.Limiter.Remaining)));
        Assert.Equal(9, await cluster.TakeAsync("1"));
    }

    [Fact]
    public async Task Acquire_RowsFillMaxBuckets_RefusesNewKeysUntilRowsAreFull()
    {
        await using var cluster = await StartAsync(options => options.MaxBuckets = 8);
        await FallAsleepAsync(cluster, 8);

        Assert.Equal(FailureReason.NoRoom, (await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", "new")])).Error?.Reason);
        Assert.Equal(6, await cluster.TakeAsync("0"));

        await cluster.AdvanceAsync(TimeSpan.FromHours(3));
        Assert.Equal(9, await cluster.TakeAsync("new"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Acquire_FloodWhoseRowsNearlyFillTheRoom_CountsEveryKey(int callsOfKey)
    {
        await using var cluster = await StartAsync(options => FitActivations(options, 200));

        for (var call = 0; call < 2_700 * callsOfKey; call++)
        {
            await KeepUpAsync(cluster);
            Assert.Equal(9 - (call % callsOfKey), await cluster.TakeAsync($"{call / callsOfKey}"));
        }

        Assert.Equal(9 - callsOfKey, await cluster.TakeAsync("0"));
    }

    [Fact]
    public async Task Acquire_FloodFillsTheShareOfItsRule_EvictsNoKeyOfAnotherRule()
    {
        await using var cluster = await StartAsync(options => FitActivations(options, 200));
        await cluster.UseAsync(Slow, Slow with { Id = "other", Key = ["site"] });
        var owned = cluster.Silos[0].Owned();
        await FallAsleepAsync(cluster, 2_600);
        await cluster.Bucket("other", "a").AcquireAsync();
        await cluster.SweepUntilAsync();
        await cluster.Bucket("other", "a").AcquireAsync();

        for (var call = 0; call < 300; call++)
        {
            await KeepUpAsync(cluster);
            await cluster.TakeAsync($"new {call / 3}");
        }

        Assert.True(owned.IsAwake("other", "a"));
    }

    [Fact]
    public async Task Acquire_ManyRowsReturnWithIds_SleepAgainAndKnowTheirIds()
    {
        await using var cluster = await StartAsync(options => FitActivations(options, 100));
        await FallAsleepAsync(cluster, 400);

        foreach (var isRepeat in new[] { false, true })
        {
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            for (var key = 0; key < 400; key++)
            {
                await KeepUpAsync(cluster);
                var decision = await cluster.Throttle.AcquireAsync(new([("user", $"{key}")]) { Id = new("order") });
                Assert.Equal((null, 6, isRepeat), (decision.Error, decision.Remaining, decision.IsRepeated));
            }
        }
    }

    [Theory]
    [InlineData(OnExpiry.Keep, 5)]
    [InlineData(OnExpiry.Return, 9)]
    public async Task Hold_EndsWhileItsBucketSleeps_CountsAsIfAwake(OnExpiry onExpiry, long remaining)
    {
        await using var cluster = await StartAsync();
        await cluster.Throttle.AcquireAsync(new([("user", "1")], 4) { Id = new("job") { IsHold = true, OnExpiry = onExpiry } });
        await cluster.SweepUntilAsync();
        Assert.Equal(1, cluster.Silos[0].Sleeping());

        await cluster.AdvanceAsync(RequestId.DefaultLifetime);

        Assert.Equal(remaining, await cluster.TakeAsync("1"));
    }

    [Fact]
    public async Task Sweep_RowOutlastsItsId_FreesTheMemoryOfTheId()
    {
        await using var cluster = await StartAsync();
        var memory = cluster.Silos[0].Owned().Room.Memory;
        await cluster.Throttle.AcquireAsync(new([("user", "1")]) { Id = new("order") });
        await cluster.SweepUntilAsync();
        Assert.InRange(memory.Used, 300, 500);

        await cluster.AdvanceAsync(RequestId.DefaultLifetime);

        await Eventually.IsTrueAsync(() => memory.Used < 100, "the id is forgotten");
        Assert.Equal(8, await cluster.TakeAsync("1"));
    }

    [Fact]
    public async Task Sweep_ReadOfAStoredBucketFails_KeepsItsRowUntilTheRecordIsDeleted()
    {
        await using var cluster = await StartAsync(options => options.IsStoreSwept = false);
        await cluster.UseAsync(Slow with { Durability = Durability.Persisted });
        await cluster.TakeAsync("1");
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        await cluster.SweepUntilAsync();
        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);

        Assert.Equal(FailureReason.Storage, (await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", "1")])).Error?.Reason);
        await cluster.SweepUntilAsync();

        Assert.Equal(["slow/1"], cluster.Silos[0].Owned().GrainKeys);
        cluster.Storage.Break(null);
        await cluster.WakeRowAsync(after: TimeSpan.FromHours(1));
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        var grain = cluster.Bucket("slow", "1").GetGrainId();
        await cluster.Storage.Changed.UntilAsync(() => !cluster.Storage.Holds(grain), "the record is deleted");
    }

    [Fact]
    public async Task Join_SleepingBuckets_AreHandedOverWithoutALoss()
    {
        await using var cluster = await StartAsync();
        await FallAsleepAsync(cluster, 600);

        var joined = await cluster.Host.StartAdditionalSiloAsync();

        await AssertRemainingAsync(6);
        await cluster.Host.StopSiloAsync(cluster.Silos[0]);
        await AssertRemainingAsync(5);
        Assert.Equal(9, await cluster.TakeAsync("new"));

        await cluster.AdvanceAsync(CrowdedCluster.RecheckTime);
        await Eventually.IsTrueAsync(() => joined.Sleeping() == 601, "all buckets sleep again");
        await AssertRemainingAsync(4);

        async Task AssertRemainingAsync(long expected)
        {
            for (var key = 0; key < 600; key++)
            {
                Assert.Equal(expected, (await cluster.ThrottleOf(joined).AcquireAsync([("user", $"{key}")])).Remaining);
            }
        }
    }

    [Fact]
    public async Task Join_WhileKeysFallAsleepAndWake_GrantsExactlyTheLimit()
    {
        await using var cluster = await StartAsync(CrowdedCluster.SleepAtOnce);
        var joining = cluster.Host.StartAdditionalSiloAsync();
        var keys = 0;
        for (; keys < 300 || (!joining.IsCompleted && keys < 3_000); keys++)
        {
            var key = $"{keys}";
            var remaining = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => Task.Run(() => cluster.TakeAsync(key))));
            Assert.Equal([7, 8, 9], remaining.Order());
        }

        var decisions = await cluster.ThrottleOf(await joining)
            .ReserveEachAsync([.. Enumerable.Range(0, keys).Select(key => new ThrottleRequest(new Attributes("user", $"{key}")))]);

        Assert.All(decisions, decision => Assert.Equal((6, null), (decision.Remaining, decision.Error)));
    }

    [Fact]
    public async Task GetLosses_OfASiloWithoutShards_ReportsTheRowsAsLostAndKeepsThem()
    {
        await using var cluster = await StartAsync();
        var agent = cluster.Silos[0].ServiceProvider.GetRequiredService<Func<SiloAddress, ISiloAgent>>()(cluster.Silos[0].SiloAddress);
        await FallAsleepAsync(cluster, 2);

        var report = await agent.GetLossesAsync();

        Assert.Equal((TimeSpan.Zero, null), (report.LatestLossAge, report.LossAgeWithShards));
        Assert.Equal((6, 9), (await cluster.TakeAsync("0"), await cluster.TakeAsync("new")));
    }

    [Fact]
    public async Task Wait_DelayedByACallFilterUntilTheOwnerLeaves_KeepsItsPermits()
    {
        await using var cluster = await StartAsync();
        var (bucket, goOn) = (cluster.Bucket("slow", "1"), new TaskCompletionSource());
        cluster.Calls.DelayJoinsUntil(goOn.Task);
        var waiting = bucket.WaitAsync(Guid.NewGuid(), 4, TimeSpan.Zero, cluster.Rules.Current.Version, null, default).AsTask();
        await cluster.SweepUntilAsync("slow/1");
        await cluster.CatchUpAsync(bucket);
        cluster.Time.Advance(CrowdedCluster.IdleTime);
        cluster.Sweep();
        await cluster.CatchUpAsync(bucket);

        goOn.SetResult();

        Assert.Equal(WaitStatus.Answered, (await waiting).Status);
        Assert.Equal(5, await cluster.TakeAsync("1"));
    }

    protected virtual Task<ThrottleCluster> StartAsync(Action<BucketGrainOptions>? configure = null) => CrowdedCluster.StartAsync(1, [Slow], configure);

    private static void FitActivations(BucketGrainOptions options, int count)
    {
        // The keys of one rule get three quarters.
        options.MemoryBytes = count * BucketGrainOptions.BytesPerBucket * 4 / 3;
        options.AreRowsLight = true;
    }

    // Evicted activations end in the background. In so small a room, a busy thread pool lets the caller outrun them.
    private static Task KeepUpAsync(ThrottleCluster cluster)
    {
        var memory = cluster.Silos[0].Owned().Room.ShareOf(Slow.Id).Memory;
        return Eventually.IsTrueAsync(
            () => memory.FreeForKeys > 2 * BucketGrainOptions.BytesPerBucket, "the evicted activations have freed their room");
    }

    private static async Task FallAsleepAsync(ThrottleCluster cluster, int keys)
    {
        for (var key = 0; key < keys; key++)
        {
            await KeepUpAsync(cluster);
            Assert.Equal(7, await cluster.TakeAsync($"{key}", 3));
        }

        await cluster.SweepUntilAsync();
        Assert.Equal(keys, cluster.Silos[0].Sleeping());
    }
}
