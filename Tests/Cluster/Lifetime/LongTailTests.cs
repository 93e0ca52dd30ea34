using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Buckets;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>All that holds for sleeping buckets also holds if they answer.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LongTailTests : SleepingBucketTests
{
    private static readonly Rule Hourly = LimitBy.TokenBucket("hourly", 10_000, "10000/h", "user") with { OnError = OnError.Deny };

    [Theory]
    [InlineData(true, true, 0)]
    [InlineData(true, false, 0)]
    [InlineData(false, true, 40)]
    public async Task ReserveEach_RareKeys_CallNoGrainOnlyWithTheOption(bool isOn, bool isInSilo, int grainCalls)
    {
        await using var cluster = await CrowdedCluster.StartAsync(1, [Slow, Hourly], options => options.LongTail = isOn);
        var throttle = isInSilo ? cluster.ThrottleOf(cluster.Silos[0]) : cluster.Throttle;

        foreach (var remaining in (long[])[9, 8])
        {
            var decisions = await throttle.ReserveEachAsync([.. Enumerable.Range(0, 10).Select(key => new ThrottleRequest(new Attributes("user", $"{key}")))]);
            Assert.All(decisions, decision => Assert.Equal([remaining, 9_999], decision.Rules.Select(rule => rule.Limiter.Remaining)));
            await cluster.SweepUntilAsync();
            await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        }

        Assert.Equal((grainCalls, 2), (cluster.Calls.ToBuckets.ToGrains, cluster.Storage.WritesOf(cluster.Bucket("hourly", "1").GetGrainId())));
    }

    [Fact]
    public async Task GrainCall_KeyThatUtf8Changes_FindsTheSameState()
    {
        await using var cluster = await StartAsync();

        foreach (var key in (string[])["a\uD800", "\U0001F600", "ä/b"])
        {
            var decision = await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", key)], 3);
            Assert.Equal(6, (await cluster.Bucket("slow", decision.Rules[0].Key).AcquireAsync()).Remaining);
        }
    }

    [Fact]
    public async Task List_RowsOfASiloWithRoomForActivations_LeavesThemAsleep()
    {
        await using var cluster = await StartAsync(options => options.FewActivations = 1_000);
        Assert.Equal((9, 8), (await cluster.TakeAsync("1"), await cluster.TakeAsync("2", 2)));
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime * 3);

        var page = await cluster.Silos[0].ServiceProvider.GetRequiredService<IBucketList>().ListAsync("slow", null, 10);

        Assert.Equal([("1", 9L), ("2", 8L)], page!.Buckets.Select(bucket => (bucket.Key, bucket.Limiter.Remaining)));
        await Eventually.IsTrueAsync(async () => await cluster.ActiveAsync() is [], "both buckets sleep again");
        Assert.Equal((8, 7), (await cluster.TakeAsync("1"), await cluster.TakeAsync("2")));
    }

    [Fact]
    public async Task Sweep_FullRowOfABusyKey_StaysAsLongAsItsActivationWould()
    {
        await using var cluster = await StartAsync();
        await cluster.UseAsync(LimitBy.TokenBucket("fast", 10, "10/s", "user"));
        var sweep = cluster.Silos[0].ServiceProvider.GetRequiredService<RowSweep>();
        Assert.Equal((9, 9, 8), (await cluster.TakeAsync("rare"), await cluster.TakeAsync("busy"), await cluster.TakeAsync("busy")));
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime / 2);

        await sweep.SweepAsync();
        Assert.Equal(["fast/busy"], cluster.Silos[0].Owned().GrainKeys);

        await cluster.AdvanceAsync(CrowdedCluster.IdleTime / 2);
        await sweep.SweepAsync();
        Assert.Empty(cluster.Silos[0].Owned().GrainKeys);
    }

    [Fact]
    public async Task Acquire_BusyQuota_GetsItsGrainAndWritesAhead()
    {
        await using var cluster = await StartWithQuotaAsync();

        for (var call = 1; call <= 500; call++)
        {
            Assert.Equal(10_000 - call, await cluster.TakeAsync("1"));
        }

        Assert.InRange(cluster.Storage.WritesOf(cluster.Bucket("hourly", "1").GetGrainId()), 2, 10);
    }

    [Fact]
    public async Task Acquire_ManyBusyQuotasInTurn_EachGetsItsGrain()
    {
        await using var cluster = await StartWithQuotaAsync();

        for (var call = 0; call < 400; call++)
        {
            await cluster.TakeAsync($"{call % 200}");
        }

        Assert.Equal(200, (await cluster.ActiveAsync()).Length);
    }

    [Theory]
    [InlineData(StorageOperation.Read)]
    [InlineData(StorageOperation.Write)]
    public async Task GrainCall_WhileACallWithoutGrainWaitsForStorage_SharesItsOwner(StorageOperation held)
    {
        await using var cluster = await StartWithQuotaAsync();
        cluster.Storage.Hold(held);
        var first = cluster.TakeAsync("1", 6_000);
        await Eventually.IsTrueAsync(() => cluster.Storage.Waiting > 0, "the first call waits for storage");

        var second = await cluster.Calls.ArriveAsync("AcquireAsync", () => cluster.Bucket("hourly", "1").AcquireAsync(6_000));
        cluster.Storage.Release();

        Assert.Equal((await second).Permits == 0 ? 4_000 : -1, await first);
        Assert.Equal((3_999, 0), (await cluster.TakeAsync("1"), cluster.Silos[0].Sleeping()));
    }

    [Fact]
    public async Task Evict_WhileACallWithoutGrainWaitsForStorage_CompletesWhenItHasLeft()
    {
        await using var cluster = await StartWithQuotaAsync();
        cluster.Storage.Hold(StorageOperation.Write);
        var taking = cluster.TakeAsync("1", 6_000);
        await Eventually.IsTrueAsync(() => cluster.Storage.Waiting > 0, "the call waits for storage");
        var owned = cluster.Silos[0].Owned();

        var evicting = owned.TableOf("hourly").Entries.Find("1")!.EvictAsync();

        Assert.False(evicting.IsCompleted);
        cluster.Storage.Release();
        await evicting.WaitAsync(Patience.OfTest);
        Assert.Equal(4_000, await taking);
    }

    [Theory]
    [InlineData(StorageFault.FailsBefore)]
    [InlineData(StorageFault.FailsAfter)]
    public async Task Acquire_WriteFails_StartsTheGrainWhichCorrectsTheRecord(StorageFault fault)
    {
        await using var cluster = await StartWithQuotaAsync(LimitBy.FixedWindow("hourly", 10_000, "1d", "user"));
        await cluster.TakeAsync("1", 10);
        await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
        cluster.Storage.Break((operation, _) => operation == StorageOperation.Write ? fault : StorageFault.None);

        var failed = await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", "1")], 500);
        await cluster.SweepUntilAsync("hourly/1");
        await cluster.RepairStorageAsync("hourly", "1");
        await cluster.AdvanceAsync(CrowdedCluster.RecheckTime);
        await Eventually.IsTrueAsync(() => cluster.Silos[0].Owned().Count == 0, "the bucket leaves");

        Assert.Equal((FailureReason.Storage, 9_989), (failed.Error?.Reason, await cluster.TakeAsync("1")));
    }

    [Theory]
    [InlineData(10_000, 1)]
    [InlineData(9_997, 500)]
    public async Task Acquire_QuotaSpentByOneCall_RefusesWhileStorageFails(long first, long next)
    {
        await using var cluster = await StartWithQuotaAsync();
        await cluster.TakeAsync("1", first);

        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);

        Assert.Equal(-1, await cluster.TakeAsync("1", next));
    }

    [Fact]
    public async Task Acquire_RowsAndGrainCallsAtOnce_GrantExactlyTheLimit()
    {
        Rule[] rules = [Slow, LimitBy.FixedWindow("daily", 10, "1d", "user")];
        await using var cluster = await CrowdedCluster.StartAsync(1, rules, options => options.LongTail = true);
        cluster.Storage.Delay = async _ => await Task.Yield();
        var (throttle, grains) = (cluster.ThrottleOf(cluster.Silos[0]), cluster.Silos[0].ServiceProvider.GetRequiredService<IGrainFactory>());

        for (var round = 0; round < 600; round++)
        {
            var (rule, key, turn) = (rules[round % 2].Id, $"{round}", round % 3);
            var granted = await Task.WhenAll(Enumerable.Range(0, 14).Select(call => Task.Run(async () => call % 3 == turn
                ? (await grains.GetTokenBucket(rule, key).AcquireAsync()).Permits > 0
                : await throttle.AcquireAsync(new ThrottleRequest(new Attributes("user", key)) { Rule = rule }) is { IsAllowed: true, Error: null })));
            Assert.Equal((round, 10), (round, granted.Count(isGranted => isGranted)));
        }
    }

    protected override Task<ThrottleCluster> StartAsync(Action<BucketGrainOptions>? configure = null) =>
        base.StartAsync(configure + (options => options.LongTail = true));

    private static Task<ThrottleCluster> StartWithQuotaAsync(Rule? quota = null) =>
        CrowdedCluster.StartAsync(1, [quota ?? Hourly], options => options.LongTail = true);
}
