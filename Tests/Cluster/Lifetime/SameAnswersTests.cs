using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Buckets;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>The same random steps on a silo whose buckets stay activated, on one where they sleep, and on one where they also answer asleep.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SameAnswersTests(SameAnswersTests.Silos silos) : IClassFixture<SameAnswersTests.Silos>
{
    private static readonly Dictionary<string, Func<int, Rule>> Algorithms = new(StringComparer.Ordinal)
    {
        ["token-bucket"] = size => LimitBy.TokenBucket("r", size, $"{size}/50s", "user"),
        ["slow token-bucket"] = size => LimitBy.TokenBucket("r", size, "1/7s", "user"),
        ["gcra"] = size => LimitBy.Gcra("r", $"{size}/50s", size, "user"),
        ["leaky-bucket"] = size => LimitBy.LeakyBucket("r", size, $"{size}/50s", "user"),
        ["fixed-window"] = size => LimitBy.FixedWindow("r", size, "50s", "user"),
        ["long fixed-window"] = size => LimitBy.FixedWindow("r", 3 * size, "200s", "user"),
        ["sliding-log"] = size => LimitBy.SlidingLog("r", size, "50s", "user"),
        ["sliding-window"] = size => LimitBy.SlidingWindow("r", size, "25s", "user"),
        ["spacing"] = size => LimitBy.Spacing("r", $"{size}s", 2, "user"),
        ["concurrency"] = size => LimitBy.Concurrency("r", size, "50s", "user"),
        ["fair-share"] = size => LimitBy.FairShare("r", $"{size}/50s", size, "plan", "user"),
    };

    public static TheoryData<string, Durability> Cases()
    {
        var cases = new TheoryData<string, Durability>();
        Algorithms.Keys.ToList().ForEach(algorithm => Array.ForEach(Enum.GetValues<Durability>(), durability => cases.Add(algorithm, durability)));
        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Steps_WhereverTheBucketIs_GetTheSameAnswers(string algorithm, Durability durability) =>
        CompareAsync(algorithm, durability, seeds: [0, 1]);

    [Theory]
    [MemberData(nameof(Cases))]
    public Task Steps_OfMoreSeeds_GetTheSameAnswers(string algorithm, Durability durability) =>
        CompareAsync(algorithm, durability, seeds: [2, 3, 4, 5, 6, 7]);

    [Theory]
    [InlineData(Durability.Memory, 0)]
    [InlineData(Durability.Memory, 99)]
    [InlineData(Durability.Persisted, 0)]
    [InlineData(Durability.Persisted, 99)]
    public async Task Acquire_ByNameAfterAPlanWasNamedOnAFullBucket_HasThatPlan(Durability durability, long cost)
    {
        var rule = LimitBy.TokenBucket("r", 30, "1/h", "user") with { Durability = durability };
        foreach (var isOn in (bool[])[false, true])
        {
            await using var cluster = await CrowdedCluster.StartAsync(1, [], options => (options.FewActivations, options.LongTail) = (10, isOn));
            await cluster.UseAsync(rule with { Plans = new("plan", [new("pro", LimitBy.FixedWindow("r", 60, "1d", "user").Limit)]) });
            for (var key = 0; key < 40; key++)
            {
                await cluster.TakeAsync($"{key}");
            }

            await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", "z"), ("plan", "pro")], cost);
            await cluster.AdvanceAsync(CrowdedCluster.IdleTime);
            cluster.Sweep();
            await cluster.Silos[0].ServiceProvider.GetRequiredService<RowSweep>().SweepAsync();

            Assert.Equal(59, (await cluster.Bucket("r", "z").AcquireAsync()).Remaining);
        }
    }

    [Theory]
    [InlineData(Durability.Memory)]
    [InlineData(Durability.Persisted)]
    public async Task Acquire_FullBucketAmongFewAfterItsLimitWasRaised_StaysFull(Durability durability)
    {
        foreach (var cluster in (ThrottleCluster[])[silos.All[0], silos.All[2]])
        {
            var (rule, user) = (LimitBy.TokenBucket("r", 30, "1/h", "user") with { Durability = durability }, $"{Guid.NewGuid()}");
            await cluster.UseAsync(rule);
            await cluster.TakeAsync(user, 99);

            await ThrottleCluster.RulesOf(cluster.Silos[0]).ReplaceAsync([rule with { Limit = LimitBy.TokenBucket("r", 60, "1/h", "user").Limit }]);

            Assert.Equal(59, await cluster.TakeAsync(user));
        }
    }

    private async Task CompareAsync(string algorithm, Durability durability, int[] seeds)
    {
        foreach (var seed in seeds)
        {
            var logs = await Task.WhenAll(silos.All.Select(cluster => RunAsync(cluster, Algorithms[algorithm], durability, seed)));
            for (var step = 0; step < logs[0].Count; step++)
            {
                if (logs.Any(log => log[step] != logs[0][step]))
                {
                    Assert.Fail(string.Join('\n', [$"seed {seed}, after", .. logs[0][..step].TakeLast(7), "these differ:", .. logs.Select(log => log[step])]));
                }
            }
        }
    }

    private static async Task<List<string>> RunAsync(ThrottleCluster cluster, Func<int, Rule> sized, Durability durability, int seed)
    {
        var (random, log, user, taken) = (new Random(seed), new List<string>(), $"{Guid.NewGuid()}", new Stack<Decision>());
        var (throttle, rules, isShared) = (cluster.ThrottleOf(cluster.Silos[0]), ThrottleCluster.RulesOf(cluster.Silos[0]), sized(1).Limit is FairShareSpec);
        var maxWait = sized(1).Limit is ConcurrencySpec ? TimeSpan.Zero : TimeSpan.FromSeconds(9);
        var isInUse = false;
        var previous = default(ThrottleRequest);
        await cluster.UseAsync(RuleOf(6));
        for (var step = 0; step < 80; step++)
        {
            var (size, plan, cost) = (random.Next(4, 14), random.Next(3) == 0 ? "pro" : "free", sized(1).Limit is SpacingSpec ? 1 : random.Next(1, 4));
            var request = new ThrottleRequest([("user", user), ("plan", plan)], cost);
            var kind = random.Next(20);
            cluster.Sweep();

            // A full bucket may be forgotten at any time, with its plan and its earlier limit. So only one that is in use is edited or inspected.
            (var wasInUse, isInUse) = (isInUse, false);
            log.Add(kind switch
            {
                < 4 => await DoAsync($"{size} s pass", cluster.AdvanceAsync(TimeSpan.FromSeconds(size))),
                4 or 5 when wasInUse => await ShowAfterAsync($"edit to {size}", rules.ReplaceAsync([RuleOf(size)]).AsTask()),
                6 when wasInUse && !isShared =>
                    await ShowAfterAsync($"override {size}", rules.SetOverrideAsync(new("r", user, sized(size).Limit, new("test", "test"))).AsTask()),
                7 or 8 when wasInUse => await ShowAfterAsync("no override", rules.RemoveOverrideAsync("r", user).AsTask()),
                9 or 10 when wasInUse && taken.TryPop(out var earlier) => $"return: {await throttle.ReturnAsync(earlier)}",
                11 => $"reserve {cost} as {plan}: {Keep(await throttle.ReserveAsync(request with { MaxWait = maxWait }))}",
                _ => $"take {cost} as {plan}: {Keep(await throttle.AcquireAsync(request))}",
            });
            previous = request;
        }

        return log;

        Rule RuleOf(int size) => sized(size) with
        {
            Durability = durability,
            Prefetch = Prefetch.Off,
            Plans = seed % 2 == 0 || isShared ? null : new("plan", [new("pro", sized(size + 2).Limit)]),
        };

        async Task<string> ShowAfterAsync(string what, Task doing)
        {
            await doing;
            var state = (await throttle.InspectAsync("r", user))!.Value;

            // The change itself can fill the bucket, which may then forget its plan. So the look names that plan.
            if (state.Limiter.ResetAfterTicks == 0)
            {
                var look = await throttle.PeekAsync(new(previous.Attributes, 0));
                return $"{what}, now full: {Show(look.Rules[0])}";
            }

            return $"{what}: {Show(state)}";
        }

        string Keep(Decision decision)
        {
            taken.Push(decision);
            isInUse = decision.Rules[0].Limiter.ResetAfterTicks > 0;
            return Show(decision.Rules[0]);
        }
    }

    private static string Show(RuleDecision answer) => $"{answer.Limiter}, full after {answer.Limiter.ResetAfterTicks} {answer.Error}";

    private static async Task<string> DoAsync(string what, Task doing)
    {
        await doing;
        return what;
    }

    public sealed class Silos : IAsyncLifetime
    {
        public ThrottleCluster[] All { get; private set; } = [];

        public async Task InitializeAsync() => All = await Task.WhenAll(
            CrowdedCluster.StartAsync(1, [], options => options.FewActivations = 1_000),
            CrowdedCluster.StartAsync(1, [], CrowdedCluster.SleepAtOnce),
            CrowdedCluster.StartAsync(1, [], options => (options.FewActivations, options.IdleTime, options.LongTail) = (1_000, TimeSpan.Zero, true)));

        public Task DisposeAsync() => Task.WhenAll(All.Select(cluster => cluster.DisposeAsync().AsTask()));
    }
}
