using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>Who pays for a crash: only keys of the lost shards, and only under limits that fail closed.</summary>
[Trait("Category", "Exhaustive")]
public sealed class PresumptionTests
{
    private const string Lost = "lost";
    private const string Kept = "kept";

    private static readonly Rule[] Plain =
    [
        LimitBy.TokenBucket("tokens", 10, "10/m", "user"),
        LimitBy.Gcra("gcra", "10/m", 10, "user"),
        LimitBy.LeakyBucket("leak", 10, "10/m", "user"),
        LimitBy.FixedWindow("fixed", 10, "1m", "user"),
        LimitBy.SlidingLog("log", 10, "1m", "user"),
        LimitBy.SlidingWindow("sliding", 10, "30s", "user"),
        LimitBy.Concurrency("leases", 10, "1m", "user"),
    ];

    private static readonly Rule[] Closed = [.. Plain.Select(rule => rule with { Id = $"closed-{rule.Id}", OnError = OnError.Deny })];
    private static readonly Rule Daily = LimitBy.FixedWindow("daily", 10, "1d", "user") with { OnError = OnError.Deny };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Crash_NewBuckets_ArePresumedUsedOnlyInLostShardsAndUnderDeny(bool isLongTail)
    {
        var spacing = LimitBy.Spacing("spacing", "10s", 1, "user");
        await using var cluster = await CrashAsync([.. Plain, .. Closed, spacing], options => options.LongTail = isLongTail);

        await AssertLeftAsync(cluster, Plain, Lost, 10);
        await AssertLeftAsync(cluster, Closed, Kept, 10);
        await AssertLeftAsync(cluster, [spacing], Kept, 1);
        await AssertLeftAsync(cluster, [.. Closed, spacing], Lost, 0);
    }

    [Fact]
    public async Task Crash_ThenTheSurvivorHandsOver_EachShardKeepsItsPast()
    {
        await using var cluster = await CrashAsync(Closed);
        var survivor = cluster.Silos[0];
        await cluster.MoveShardAsync(survivor, "", Lost);

        await cluster.Host.StartAdditionalSiloAsync();
        await cluster.Host.StopSiloAsync(survivor);

        await AssertLeftAsync(cluster, Closed, Kept, 10);
        await AssertLeftAsync(cluster, Closed, Lost, 0);
    }

    [Fact]
    public async Task Crash_InlineLimits_ArePresumedUsedOnlyInSpacesThatFailClosed()
    {
        await using var cluster = await CrashAsync([], options => options.FailClosedSpaces = ["strict"]);
        var limits = cluster.Silos[0].ServiceProvider.GetRequiredService<IInlineLimits>();

        Assert.True((await limits.AskAsync(new("plain", Lost, Plain[4].Limit))).Value.IsAllowed);
        Assert.True((await limits.AskAsync(new("strict", Kept, Plain[4].Limit))).Value.IsAllowed);
        Assert.False((await limits.AskAsync(new("strict", Lost, Plain[4].Limit))).Value.IsAllowed);
    }

    [Fact]
    public async Task Crash_LimitsThatWereNotInMemoryThen_AreNotAffected()
    {
        var overridden = Closed[3] with { Durability = Durability.Memory };
        await using var cluster = await CrashAsync([Daily, Closed[0], overridden]);
        var inMemory = Daily with { Durability = Durability.Memory };
        Rule[] edited = [inMemory, inMemory with { Id = Closed[0].Id }, Closed[4], overridden];

        await RulesOf(cluster).ReplaceAsync(edited);
        await RulesOf(cluster).SetOverrideAsync(new(overridden.Id, Lost, Daily.Limit, new("test")));

        await AssertLeftAsync(cluster, edited, Lost, 10);
    }

    [Theory]
    [InlineData(Durability.Persisted, OnError.Deny)]
    [InlineData(Durability.Memory, OnError.Allow)]
    public async Task Edit_ThatEndsThePresumption_GivesThePresumedPermitsBack(Durability durability, OnError onError)
    {
        Rule[] rules = [.. Closed, Daily with { Durability = Durability.Memory }];
        await using var cluster = await CrashAsync(rules);
        await AssertLeftAsync(cluster, rules, Lost, 0);

        await RulesOf(cluster).ReplaceAsync([.. rules.Select(rule => rule with { Durability = durability, OnError = onError })]);

        await AssertLeftAsync(cluster, rules, Lost, 10);
    }

    [Fact]
    public async Task Edit_ToAQuota_StoresOnlyTheRealUse()
    {
        await using var cluster = await CrashAsync([Closed[0]]);
        cluster.Time.Advance(TimeSpan.FromSeconds(20));
        Assert.True((await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync(new([("user", Lost)], 3))).IsAllowed);

        await RulesOf(cluster).ReplaceAsync([Daily with { Id = Closed[0].Id, OnChange = OnChange.KeepUse }]);
        await AssertLeftAsync(cluster, [Closed[0]], Lost, 7);
        await cluster.EndBucketsAsync();

        await AssertLeftAsync(cluster, [Closed[0]], Lost, 7);
    }

    [Fact]
    public async Task Edit_InTheSecondWindowOfASlidingWindow_GivesThePresumedPermitsBack()
    {
        await using var cluster = await CrashAsync([Closed[5]]);
        await AssertLeftAsync(cluster, [Closed[5]], Lost, 0);
        cluster.Time.Advance(TimeSpan.FromSeconds(35));

        await RulesOf(cluster).ReplaceAsync([Closed[5] with { Durability = Durability.Persisted }]);

        await AssertLeftAsync(cluster, [Closed[5]], Lost, 10);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reset_OfAPresumedKey_OutlastsItsActivationAndItsSilo(bool isLongTail)
    {
        await using var cluster = await CrashAsync(Closed, options => options.LongTail = isLongTail);
        var survivor = cluster.Silos[0];
        foreach (var rule in Closed)
        {
            await cluster.ThrottleOf(survivor).ResetAsync(rule.Id, Lost);
        }

        await cluster.EndBucketsAsync();
        await AssertLeftAsync(cluster, Closed, Lost, 10);
        await cluster.Host.StartAdditionalSiloAsync();
        await cluster.Host.StopSiloAsync(survivor);

        await AssertLeftAsync(cluster, Closed, Lost, 10);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Edit_ToPersisted_StoresAKeyThatDoesNotComeAgain(bool isAsleep)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = [Daily with { Durability = Durability.Memory }] });
        await cluster.MoveShardAsync(cluster.Silos[1], "", Lost);
        await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync(new([("user", Lost)], 7));
        await (isAsleep ? cluster.EndBucketsAsync() : Task.CompletedTask);

        await RulesOf(cluster).ReplaceAsync([Daily]);
        var grain = cluster.Bucket(Daily.Id, Lost).GetGrainId();
        var flushInterval = new BucketGrainOptions().FlushInterval;
        await cluster.FollowTimersAsync(
            flushInterval, cluster.Storage.Changed, () => cluster.Storage.Holds(grain), "the bucket is stored");
        await cluster.KillAsync(cluster.Silos[1]);

        await AssertLeftAsync(cluster, [Daily], Lost, 3);
    }

    private static IRules RulesOf(ThrottleCluster cluster) => ThrottleCluster.RulesOf(cluster.Silos[0]);

    /// <summary>Returns a cluster that has lost the shard of one key a second ago, and has kept that of another.</summary>
    private static async Task<ThrottleCluster> CrashAsync(Rule[] rules, Action<BucketGrainOptions>? configure = null)
    {
        var cluster = await ThrottleCluster.StartAsync(new() { Rules = rules, Buckets = options => configure?.Invoke(options) });
        await cluster.MoveShardAsync(cluster.Silos[0], "", Kept);
        await cluster.MoveShardAsync(cluster.Silos[1], "", Lost);
        await cluster.KillAsync(cluster.Silos[1]);
        cluster.Time.Advance(TimeSpan.FromSeconds(1));
        return cluster;
    }

    private static async Task AssertLeftAsync(ThrottleCluster cluster, Rule[] rules, string user, long expected)
    {
        foreach (var rule in rules)
        {
            var decision = await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync(new([("user", user)], 0) { Rule = rule.Id });
            Assert.Equal((rule.Id, null, expected), (rule.Id, decision.Error, decision.Rules[0].Limiter.Remaining));
        }
    }
}
