using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Silos that may keep only a few buckets.</summary>
public sealed class FullSiloTests
{
    private static readonly Rule Slow = LimitBy.TokenBucket("slow", 2, "1/10s", "user") with { OnError = OnError.Deny };
    private static readonly Rule Kept = LimitBy.TokenBucket("kept", 2, "1/h", "user") with { OnError = OnError.Deny, Durability = Durability.Memory };

    [Theory]
    [InlineData(OnError.Deny)]
    [InlineData(OnError.Allow)]
    public async Task Acquire_NoRoomForTheKey_OnErrorDecidesAndKnownKeysAreCounted(OnError onError)
    {
        await using var cluster = await StartAsync(silos: 1, Slow with { OnError = onError });
        await FillAsync(cluster, 8);

        var refused = await cluster.Throttle.AcquireAsync([("user", "new")]);

        Assert.Equal(onError == OnError.Allow, refused.IsAllowed);
        Assert.Equal(FailureReason.NoRoom, refused.Error!.Reason);
        Assert.True((await cluster.Throttle.AcquireAsync([("user", "0")])).IsAllowed);
        Assert.False((await cluster.Throttle.AcquireAsync([("user", "0")])).IsAllowed);
    }

    [Fact]
    public async Task Acquire_BucketsAreFullAgain_MakesRoomForNewKeys()
    {
        await using var cluster = await StartAsync(silos: 1, Slow);
        await FillAsync(cluster, 8);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        await FillAsync(cluster, 8, "next");

        Assert.False((await cluster.Throttle.AcquireAsync([("user", "new")])).IsAllowed);
    }

    [Fact]
    public async Task Acquire_OneRuleHasManyKeys_LeavesRoomForTheOther()
    {
        await using var cluster = await StartAsync(silos: 1, Slow with { Match = [new("kind", ["slow"])] }, Kept with { Match = [new("kind", ["kept"])] });

        Assert.Equal(4, await CountAsync(cluster, "slow", 8));
        Assert.Equal(2, await CountAsync(cluster, "kept", 8));
    }

    [Fact]
    public async Task Ask_LimitsThatComeWithTheCall_AreOneRuleTogether()
    {
        await using var cluster = await StartAsync(silos: 1, Slow);
        var limits = cluster.Client.ServiceProvider.GetRequiredService<IInlineLimits>();

        var answers = new List<bool>();
        for (var i = 0; i < 8; i++)
        {
            answers.Add((await limits.AskAsync(new InlineCall(i % 2 == 0 ? "a" : "b", $"{i}", Slow.Limit, 1))).IsAnswered);
        }

        Assert.Equal(4, answers.Count(isAnswered => isAnswered));
    }

    [Fact]
    public async Task Stop_OtherSiloIsFull_BucketsMoveThereAllTheSame()
    {
        await using var cluster = await StartAsync(silos: 2, Slow);
        var (stays, stops) = (cluster.Silos[0], cluster.Silos[1]);
        foreach (var silo in cluster.Silos)
        {
            for (var i = 0; i < 8; i++)
            {
                await cluster.PlaceAsync(silo, "slow", $"{silo.Name}-{i}");
                await cluster.Throttle.AcquireAsync([("user", $"{silo.Name}-{i}")], 2);
            }
        }

        await cluster.Host.StopSiloAsync(stops);

        for (var i = 0; i < 8; i++)
        {
            var decision = await cluster.ThrottleOf(stays).AcquireAsync([("user", $"{stops.Name}-{i}")]);
            Assert.Equal((false, null), (decision.IsAllowed, decision.Error));
        }
    }

    private static Task<ThrottleCluster> StartAsync(short silos, params Rule[] rules) =>
        ThrottleCluster.StartAsync(new() { Silos = silos, Rules = rules, Buckets = options => options.MaxBuckets = 8 });

    private static async Task FillAsync(ThrottleCluster cluster, int keys, string prefix = "")
    {
        for (var i = 0; i < keys; i++)
        {
            Assert.Null((await cluster.Throttle.AcquireAsync([("user", $"{prefix}{i}")])).Error);
        }
    }

    private static async Task<int> CountAsync(ThrottleCluster cluster, string kind, int keys)
    {
        var known = 0;
        for (var i = 0; i < keys; i++)
        {
            known += (await cluster.Throttle.AcquireAsync([("user", $"{i}"), ("kind", kind)])).IsAllowed ? 1 : 0;
        }

        return known;
    }
}
