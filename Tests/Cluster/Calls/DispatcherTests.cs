using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>The messages that requests with several rules need, and their answers.</summary>
public sealed class DispatcherTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly Rule Burst = LimitBy.TokenBucket("burst", 5, "5/m", "user") with { Durability = Durability.Memory };
    private static readonly Rule Minute = LimitBy.FixedWindow("minute", 8, "1m", "user") with { Durability = Durability.Memory };

    private ThrottleCluster Cluster => shared.Cluster;

    [Theory]
    [InlineData(RuleMode.Enforce)]
    [InlineData(RuleMode.Shadow)]
    public async Task Acquire_TwoWarmLocalRules_NeedsNoMessage(RuleMode mode)
    {
        await Cluster.UseAsync(Minute with { Mode = mode }, Burst);
        await Cluster.Throttle.AcquireAsync(Of(1));
        await Cluster.SettleAsync();
        var home = await Cluster.SiloOfAsync("burst", "1");
        var throttle = Cluster.ThrottleOf(Cluster.Silos.Single(silo => silo.SiloAddress.Equals(home)));
        var before = Cluster.Calls.ToBuckets;

        for (var i = 2; i <= 9; i++)
        {
            await Task.WhenAll(Cluster.CatchUpAsync(Cluster.Bucket("burst", "1")), Cluster.CatchUpAsync(Cluster.Bucket("minute", "1")));
            var decision = await throttle.AcquireAsync(Of(1));
            Assert.Equal((i <= 5, 8 - Math.Min(i, 5)), (decision.IsAllowed, decision.Rules[0].Limiter.Remaining));
        }

        Assert.Equal(before, Cluster.Calls.ToBuckets);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(400)]
    public async Task ReserveEach_TwoRules_NeedsMessagesForSilosAndNotForKeys(int keys)
    {
        await Cluster.UseAsync(Burst, Minute);
        ThrottleRequest[] requests = [.. Enumerable.Range(0, keys).Select(i => Of(i))];
        await Cluster.Throttle.ReserveEachAsync(requests);
        var before = Cluster.Calls.ToBuckets;

        Assert.All(await Cluster.Throttle.ReserveEachAsync(requests), decision => Assert.Equal((true, 3), (decision.IsAllowed, decision.Remaining)));

        // A client's message goes through a gateway.
        Assert.Equal(before.ToGrains, Cluster.Calls.ToBuckets.ToGrains);
        Assert.InRange(Cluster.Calls.ToBuckets.Batches - before.Batches, 1, 2 * Cluster.Silos.Count);
    }

    [Theory]
    [InlineData(1, Durability.Memory)]
    [InlineData(2, Durability.Memory)]
    [InlineData(3, Durability.Persisted)]
    [InlineData(4, Durability.Persisted)]
    [Trait("Category", "Exhaustive")]
    public async Task ReserveEach_RequestsThatShareBuckets_AnswersAsOneProcessDoesInTurn(int seed, Durability durability)
    {
        Rule[] rules = [Burst, LimitBy.SlidingLog("team", 14, "1m", "team") with { Durability = durability }, LimitBy.FixedWindow("all", 37, "1m") with { Durability = durability }];
        var random = new Random(seed);
        foreach (var throttle in Cluster.Everywhere())
        {
            await Cluster.UseAsync(rules);
            await using var model = new LocalThrottle(rules, new() { TimeProvider = Cluster.Time });
            for (var batch = 0; batch < 3; batch++)
            {
                ThrottleRequest[] requests =
                    [.. Enumerable.Range(0, 20).Select(_ => new ThrottleRequest([("user", $"{random.Next(9)}"), ("team", $"{random.Next(3)}")], random.Next(1, 5)))];

                Assert.Equal((await model.ReserveEachAsync(requests)).Select(Shown), (await throttle.ReserveEachAsync(requests)).Select(Shown));
                Assert.Equal((await model.InspectAsync("all", ""))!.Value.Limiter.Remaining, (await throttle.InspectAsync("all", ""))!.Value.Limiter.Remaining);
            }
        }

        static string Shown(Decision decision) => decision.IsAllowed ? string.Join(' ', decision.Rules.Select(rule => rule.Limiter.Remaining)) : "refused";
    }

    [Fact]
    public async Task Acquire_HotKeyUnderTwoRules_UsesPrefetchedPermits()
    {
        var hot = LimitBy.TokenBucket("a", 10_000, "10000/s", "user") with { Prefetch = new(1000) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [hot, hot with { Id = "b" }] });

        for (var i = 0; i < 300; i++)
        {
            Assert.True((await cluster.Throttle.AcquireAsync(Of(1))).IsAllowed);
            await (i < 5 ? cluster.SettleAsync() : Task.CompletedTask);
        }

        Assert.InRange(cluster.Calls.ToBuckets.ToGrains + cluster.Calls.ToBuckets.Batches, 2, 60);
    }

    [Fact]
    public async Task Acquire_ConcurrentCallers_TravelTogetherAndAnIdleOneAlone()
    {
        var gate = new Gate();
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Burst], Services = s => s.AddSingleton<IIncomingGrainCallFilter>(gate) });
        await cluster.Throttle.ReserveEachAsync([.. Enumerable.Range(0, 201).Select(i => Of(i))]);
        var before = cluster.Calls.ToBuckets;
        await cluster.Throttle.AcquireAsync(Of(200));
        Assert.Equal((before.ToGrains + 1, before.Batches), cluster.Calls.ToBuckets);

        gate.Opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var throttle = cluster.Client.ServiceProvider.GetRequiredService<IThrottle>();
        var asking = Task.WhenAll(Enumerable.Range(0, 200).Select(i => throttle.AcquireAsync(Of(i)).AsTask()));
        gate.Opened.SetResult();

        Assert.All(await asking, decision => Assert.Equal((true, 3), (decision.IsAllowed, decision.Remaining)));
        Assert.Equal(before.ToGrains + 2, cluster.Calls.ToBuckets.ToGrains);
        Assert.InRange(cluster.Calls.ToBuckets.Batches - before.Batches, 2, 4);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("id")]
    [Trait("Category", "Exhaustive")]
    public async Task Acquire_ShadowBucketHangs_IsAnsweredWithoutItAndCountedThereLater(string? id)
    {
        var gate = new Gate { Opened = new(TaskCreationOptions.RunContinuationsAsynchronously), Only = "minute/1" };
        var clock = new SkippingClock();
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Burst, Minute with { Mode = RuleMode.Shadow }],
            ClientTimeouts = clock,
            Services = s => s.AddSingleton<IIncomingGrainCallFilter>(gate),
        });

        var asking = cluster.Throttle.AcquireAsync(Of(1) with { Id = id is null ? null : new(id) }).AsTask();
        await Eventually.IsTrueAsync(async () => (await cluster.Throttle.InspectAsync("burst", "1"))!.Value.Limiter.Remaining == 4, "the enforced rule counts");
        var decision = await clock.SkipUntilAsync(asking);
        gate.Opened.SetResult();

        Assert.Equal((true, 4, null), (decision.IsAllowed, decision.Remaining, decision.Error));
        Assert.Null(decision.Rules[1].Error!.Id);
        await Eventually.IsTrueAsync(async () => (await cluster.Throttle.InspectAsync("minute", "1"))!.Value.Limiter.Remaining == 7, "the shadow rule counts");
    }

    [Theory]
    [InlineData(null, "sliding-log, limit: 2, window: 1h }")]
    [InlineData("id", "sliding-log, limit: 2, window: 1h }")]
    [InlineData(null, "fixed-window, limit: 2, calendar: month, billing-day-by: day }")]
    [InlineData("id", "fixed-window, limit: 2, calendar: month, billing-day-by: day }")]
    [InlineData(null, "token-bucket, capacity: 2, refill: 1/h }, across-regions: true")]
    [Trait("Category", "Exhaustive")]
    public async Task Acquire_Overloaded_ShedsNewKeysAndRefusesSpentOnes(string? id, string limit)
    {
        var rules = RuleFileReader.Read($"{{ version: 1, rules: [{{ id: log, key: [user], limit: {{ algorithm: {limit} }}] }}");
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = [.. rules] });
        await cluster.Throttle.AcquireAsync(Of(1) with { Cost = 2 });
        foreach (var services in cluster.Silos.Select(silo => silo.ServiceProvider).Append(cluster.Client.ServiceProvider))
        {
            var (calls, throttle) = (services.GetRequiredService<GrainCalls>(), services.GetRequiredService<IThrottle>());
            Assert.True(calls.LoadOf("log").TryBegin(out var now, 1000));
            calls.LoadOf("log").End(now - (60 * calls.Time.TimestampFrequency), isAnswered: true);
            Assert.True(calls.LoadOf("log").TryBegin(out _, 1000));

            var spent = await throttle.AcquireAsync(Of(1) with { Id = id is null ? null : new(id) });
            var other = await throttle.AcquireAsync(Of(2) with { Id = id is null ? null : new(id) });

            Assert.Equal((false, null), (spent.IsAllowed, spent.Error));
            Assert.Equal((true, FailureReason.Overloaded), (other.IsAllowed, other.Error?.Reason));
        }
    }

    private static ThrottleRequest Of(int user) => new([("user", $"{user}"), ("day", "31")]);

    /// <summary>Holds up the calls to buckets.</summary>
    private sealed class Gate : IIncomingGrainCallFilter
    {
        public TaskCompletionSource? Opened { get; set; }

        public string? Only { get; init; }

        public async Task Invoke(IIncomingGrainCallContext context)
        {
            var isHeld = Only is null ? context.Grain is IBucketGrain or IBatchGrain : $"{context.TargetId.Key}" == Only;
            await (isHeld && Opened is { } opened ? opened.Task : Task.CompletedTask);
            await context.Invoke();
        }
    }
}
