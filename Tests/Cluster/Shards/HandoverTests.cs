using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.GrainDirectory;
using Orleans.TestingHost;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Shards;

/// <summary>Shards on real silos. Time stands still, so each count must be exact.</summary>
[Trait("Category", "Exhaustive")]
public sealed class HandoverTests
{
    private const int Keys = 200;
    private const int Limit = 100_000;

    private static readonly Rule Memory =
        LimitBy.TokenBucket("memory", Limit, $"{Limit}/m", "user") with { Durability = Durability.Memory, OnError = OnError.Deny };

    private static readonly Rule Daily = LimitBy.FixedWindow("daily", Limit, "1d", "user") with { OnError = OnError.Deny };

    private readonly CallCount _calls = new();

    [Fact]
    public async Task Acquire_NewKeysOfOpenShards_NeedNoMessageToTheDirectory()
    {
        await using var cluster = await StartAsync(3);
        await cluster.UseAsync(Memory);
        await AssertRemainingAsync(cluster.Throttle, Limit - 1);
        Assert.NotEqual(0, _calls.Shards);

        await cluster.UseAsync(Memory with { Id = "other" }, Daily);
        _calls.Reset();
        await AssertRemainingAsync(cluster.Throttle, Limit - 1);
        await cluster.EndBucketsAsync();

        Assert.Equal((0, 0), (_calls.Buckets, _calls.Shards));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task JoinAndStop_UnderLoad_KeepEveryCount(bool sleeps, bool isLongTail)
    {
        await using var cluster = await StartAsync(2, options =>
        {
            options.LongTail = isLongTail;
            (sleeps ? CrowdedCluster.SleepAtOnce : (Action<BucketGrainOptions>)(_ => { }))(options);
        });
        var (stays, stops) = (cluster.Silos[0], cluster.Silos[1]);
        await using var load = new Load([cluster.ThrottleOf(stays)], callersEach: 4, Keys, callsAPause: 20);
        await load.AnsweredMoreAsync(2 * Keys);

        var joined = await cluster.Host.StartAdditionalSiloAsync();
        await Eventually.IsTrueAsync(() => OpenOn(joined) > Keys / 5, "the new silo has its share");
        await cluster.Host.StopSiloAsync(stops);
        await load.AnsweredMoreAsync(2 * Keys);

        await AssertExactAsync(cluster, load);
    }

    [Fact]
    public async Task Move_UnderLoadWithTheApplicationsOwnCache_KeepsEveryCount()
    {
        await using var cluster = await StartAsync(2, services: services =>
            services.AddSingleton(provider => GrainDirectoryCacheFactory.CreateGrainDirectoryCache(provider, new() { CacheSize = 1_000 })));
        await using var load = new Load([.. cluster.Silos.Select(silo => cluster.ThrottleOf(silo))], callersEach: 2, Keys, callsAPause: 20);
        await load.AnsweredMoreAsync(4 * Keys);

        await cluster.MoveShardAsync(cluster.Silos[0], Memory.Id, "0");
        await cluster.MoveShardAsync(cluster.Silos[1], Memory.Id, "0");
        await load.AnsweredMoreAsync(4 * Keys);

        await AssertExactAsync(cluster, load);
    }

    [Fact]
    public async Task Move_WhileCallersWait_ServesEachOfThem()
    {
        await using var cluster = await ThrottleCluster.StartAsync(
            new() { Rules = [LimitBy.LeakyBucket("pace", 1, "1/10s", "user"), LimitBy.Concurrency("jobs", 1, "10m", "job")] });
        await cluster.MoveShardAsync(cluster.Silos[0], "pace", "1");
        await cluster.Throttle.AcquireAsync([("user", "1")]);
        var held = await cluster.Throttle.AcquireAsync([("job", "1")]);
        var paced = cluster.Throttle.AcquireAsync(new([("user", "1")], 1, TimeSpan.FromMinutes(5))).AsTask();
        var inLine = cluster.Throttle.AcquireAsync(new([("job", "1")], 1, TimeSpan.FromMinutes(5))).AsTask();
        await cluster.SettleAsync();

        await cluster.MoveShardAsync(cluster.Silos[1], "pace", "1");
        await cluster.SettleAsync();

        Assert.False(paced.IsCompleted || inLine.IsCompleted);
        Assert.True(await cluster.Throttle.EndLeaseAsync(held.Lease!));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.All(await Task.WhenAll(paced, inLine), decision => Assert.True(decision.IsAllowed));
        Assert.Equal(TimeSpan.FromSeconds(10), (await cluster.Throttle.AcquireAsync([("user", "1")])).RetryAfter);
    }

    [Fact]
    public async Task Move_WhileStorageFails_StoresTheExactStateOnTheNewSilo()
    {
        await using var cluster = await StartAsync(2, options => options.RebalanceInterval = Timeout.InfiniteTimeSpan);
        await cluster.MoveShardAsync(cluster.Silos[0], Daily.Id, "1");
        for (var call = 0; call < 30; call++)
        {
            await cluster.TakeAsync("1");
        }

        cluster.Storage.Break((_, _) => StorageFault.FailsBefore);
        await cluster.MoveShardAsync(cluster.Silos[1], Daily.Id, "1");
        cluster.Storage.Break(null);

        // Nobody asks the new silo before the bucket ends there.
        await Eventually.IsTrueAsync(async () => await cluster.SiloOfAsync(Daily.Id, "1") is not null, "the quota is woken");
        await cluster.EndBucketsAsync();
        Assert.Equal(Limit - 31, await cluster.TakeAsync("1"));
        Assert.Equal(Limit - 31, (await cluster.Throttle.InspectAsync(Daily.Id, "1"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Opening_OnASiloThatMayCountAsDead_LeavesTheShardWhereItIs()
    {
        await using var cluster = await StartAsync(2, options => options.RebalanceInterval = Timeout.InfiniteTimeSpan);
        await cluster.TakeAsync("1");
        var other = cluster.Silos.Single(silo => silo.Owned().Shards.Of(Memory.Id, "1").State == ShardState.Closed);
        var shard = other.Owned().Shards.Of(Memory.Id, "1");

        other.Owned().Close();
        other.ServiceProvider.GetRequiredService<Grains.Shards.ShardOpener>().TryBegin([shard]);

        await Eventually.IsTrueAsync(() => shard.Claim is null, "the opening has ended");
        Assert.False(shard.IsHeld);
    }

    private static int OpenOn(InProcessSiloHandle silo) =>
        Enumerable.Range(0, Keys).Count(key => silo.Owned().Shards.Of(Memory.Id, $"{key}").State == ShardState.Open);

    private static Task<IReadOnlyList<Decision>> AskEachAsync(IThrottle throttle) =>
        throttle.ReserveEachAsync([.. Enumerable.Range(0, Keys).Select(key => new ThrottleRequest([("user", $"{key}")]))]).AsTask();

    private static async Task AssertRemainingAsync(IThrottle throttle, long remaining) => Assert.All(
        (await AskEachAsync(throttle)).SelectMany(decision => decision.Rules), rule => Assert.Equal((remaining, null), (rule.Limiter.Remaining, rule.Error)));

    /// <summary>Only a call that was under way when its silo ended may be charged twice.</summary>
    private async Task AssertExactAsync(ThrottleCluster cluster, Load load)
    {
        var (admitted, twice) = (await load.StopAsync(), new List<long>());
        Assert.Equal(0, load.Failed);
        Assert.All(cluster.Silos, silo => Assert.Equal(0, silo.ServiceProvider.GetRequiredService<ClusterLosses>().LatestLoss));
        for (var key = 0; key < Keys; key++)
        {
            var left = await cluster.Throttle.PeekAsync(new([("user", $"{key}")], 0));
            twice.AddRange(left.Rules.Select(rule => Limit - admitted[key] - rule.Limiter.Remaining));
        }

        Assert.Equal((2 * Keys, 0), (twice.Count, twice.Min()));
        Assert.InRange(twice.Sum(), 0, _calls.Broken);
    }

    private Task<ThrottleCluster> StartAsync(short silos, Action<BucketGrainOptions>? configure = null, Action<IServiceCollection>? services = null) =>
        ThrottleCluster.StartAsync(new()
        {
            Silos = silos,
            Rules = [Memory with { Prefetch = Prefetch.Off }, Daily with { Prefetch = Prefetch.Off }],
            Services = all =>
            {
                all.AddSingleton<IOutgoingGrainCallFilter>(_calls);
                services?.Invoke(all);
            },
            Buckets = options =>
            {
                options.RebalanceInterval = TimeSpan.FromMilliseconds(200);
                configure?.Invoke(options);
            },
        });

    /// <summary>
    /// Counts the calls to Orleans' grain directory, the openings, and the requests whose silo has ended before their answer.
    /// </summary>
    private sealed class CallCount : IOutgoingGrainCallFilter
    {
        private int _buckets;
        private int _shards;
        private int _broken;

        public int Broken => _broken;

        public int Buckets => _buckets;

        public int Shards => _shards;

        public void Reset() => (_buckets, _shards) = (0, 0);

        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            if (context.InterfaceName.Contains("IGrainDirectoryPartition", StringComparison.Ordinal))
            {
                var grain = $"{context.Request.GetArgument(1)}";
                Interlocked.Add(ref _buckets, grain.Contains("throttle-token-bucket", StringComparison.Ordinal) ? 1 : 0);
            }

            if (context.MethodName == nameof(ISiloAgent.OpenShardsAsync))
            {
                Interlocked.Increment(ref _shards);
            }

            try
            {
                await context.Invoke();
            }
            catch (Exception e) when (CallFailures.Of(e) == CallFailure.OwnerLost && context.MethodName is "AcquireAsync" or "AskEachAsync")
            {
                Interlocked.Add(ref _broken, context.Request.GetArgument(0) is BatchWire batch ? batch.Keys.Length : 1);
                throw;
            }
        }
    }
}
