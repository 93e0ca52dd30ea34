using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Client;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The three grains, called without <see cref="IThrottle"/>.</summary>
public sealed class GrainCallTests(KitCluster cluster) : IClassFixture<KitCluster>
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private IClusterClient Client => cluster.Client;

    private IRuleGrain Rules => Client.GetRules();

    [Fact]
    public async Task Examples_OfTheManual_Run()
    {
        var (reply, queued) = await ClientExamples.AskThreeGrainsAsync(Client);

        Assert.Equal((true, 19L, true), (reply.IsAllowed, reply.Remaining, queued.IsAccepted));
        Assert.Equal("hello"u8.ToArray(), (await cluster.Kit.NextDeliveryAsync()).Work.Payload.ToArray());
    }

    [Fact]
    public async Task Rule_JustSetOrRemoved_IsInForceForTheNextCall()
    {
        for (var capacity = 1; capacity <= 60; capacity++)
        {
            await Rules.SetAsync(LimitBy.TokenBucket("fresh", capacity, "1/s", "user"));
            var bucket = Client.GetTokenBucket("fresh", $"{capacity}");
            Assert.Equal(capacity, capacity % 3 == 0
                ? (await cluster.Throttle.AcquireAsync(new ThrottleRequest([("user", "ada")]) { Rule = "fresh" })).Limit
                : (await bucket.AcquireAsync()).Limit);
            if (capacity % 2 == 0)
            {
                Assert.True(await Rules.RemoveAsync("fresh"));
                await Assert.ThrowsAsync<ArgumentException>(() => bucket.AcquireAsync().AsTask());
            }
        }
    }

    [Fact]
    public async Task Rules_SetAtOnce_AreAllKeptInTheirPlaces()
    {
        var rules = Enumerable.Range(0, 8).Select(i => LimitBy.FixedWindow($"many-{i}", 5, "1m", "user")).ToArray();
        await Task.WhenAll(rules.Select(rule => Rules.SetAsync(rule).AsTask()));
        var (before, version) = (await Rules.ListAsync(), (await Rules.GetAsync()).Version);
        var edited = rules[3] with { Mode = RuleMode.Shadow };

        await Rules.SetAsync(edited);
        await Rules.SetAsync(edited);
        await Assert.ThrowsAsync<InvalidRulesException>(() => Rules.SetAsync(edited with { Percent = 101 }).AsTask());

        Assert.Empty(rules.Except(before));
        Assert.Equal(before.Select(rule => rule.Id), (await Rules.ListAsync()).Select(rule => rule.Id));
        Assert.Equal((edited, null, false), (await Rules.GetAsync("many-3"), await Rules.GetAsync("none"), await Rules.RemoveAsync("none")));
        Assert.Equal(version + 1, (await Rules.GetAsync()).Version);
    }

    [Fact]
    public async Task Bucket_OfARenamedRuleWithANormalizedKey_IsTheOneThatTheThrottleUses()
    {
        await Rules.SetAsync(LimitBy.TokenBucket("renamed", 5, "1/m", "tenant", "user|lower") with { Buckets = "former" });
        await cluster.Throttle.AcquireAsync(new ThrottleRequest([("tenant", "a|b"), ("user", "ada")], 2) { Rule = "renamed" });
        var bucket = Client.GetTokenBucket("renamed", "a|b", "ADA");

        var state = await bucket.GetStateAsync();
        await bucket.ResetAsync();

        Assert.Equal((5, 3, 2 * Minute), (state.Limit, state.Remaining, state.ResetAfter));
        Assert.Equal(5, (await bucket.GetStateAsync()).Remaining);
    }

    [Fact]
    public async Task Bucket_UnderABlockOrWithoutALimit_AnswersAsTheThrottle_AndKeepsItsState()
    {
        var rules = Client.ServiceProvider.GetRequiredService<IRules>();
        await Rules.SetAsync(LimitBy.TokenBucket("blocks", 2, "1/d", "user|lower"));
        var (bucket, unnormalized) = (Client.GetTokenBucket("blocks", "evil"), Client.GetGrain<ITokenBucketGrain>("blocks/EVIL"));
        await bucket.AcquireAsync();

        for (var round = 0; round < 20; round++)
        {
            await rules.SetOverrideAsync(new("blocks", "evil", new BlockSpec(), EditNote.Program, cluster.Kit.Clock.GetUtcNow() + Minute));
            BucketReply[] blocked =
            [
                await bucket.AcquireAsync(), await bucket.WaitForPermitsAsync(1, Minute), .. await bucket.AcquireEachAsync([1, 1]),
                await bucket.AcquireAsync(rulesVersion: rules.Current.Version), await unnormalized.AcquireAsync(),
            ];
            Assert.All(blocked, reply => Assert.Equal((false, Minute), (reply.IsAllowed, reply.RetryAfter)));
            Assert.Equal(0, (await bucket.GetStateAsync()).Remaining);

            await rules.SetOverrideAsync(new("blocks", "evil", new UnlimitedSpec(), EditNote.Program));
            Assert.True((await bucket.AcquireAsync(1_000)).IsAllowed);

            await rules.RemoveOverrideAsync("blocks", "evil");
            Assert.Equal(1, (await bucket.GetStateAsync()).Remaining);
        }
    }

    [Fact]
    public async Task Key_WithAWrongNumberOfValues_IsAnError()
    {
        await Rules.SetAsync(LimitBy.TokenBucket("none", 5, "1/m"));
        await Rules.SetAsync(LimitBy.TokenBucket("one", 5, "1/m", "user"));
        await Rules.SetAsync(LimitBy.Queue("two", 5, "1/m", "tenant", "user"));

        ApprovedMessages.Expect("a key without key attributes", Assert.Throws<ArgumentException>(() => Client.GetTokenBucket("none", "ada")).Message);
        ApprovedMessages.Expect("too few key values", Assert.Throws<ArgumentException>(() => Client.GetLeakyBucket("two", "ada")).Message);
        Assert.Throws<ArgumentException>(() => Client.GetTokenBucket("one"));
        Assert.Throws<ArgumentException>(() => Client.GetTokenBucket("one", "a", "b"));
        await Assert.ThrowsAsync<ArgumentException>(async () => await Client.GetGrain<ITokenBucketGrain>("none/ada").AcquireAsync());
        await Assert.ThrowsAsync<ArgumentException>(async () => await Client.GetGrain<ILeakyBucketGrain>("two/a|b|c").EnqueueAsync("a", ""));
        Assert.Equal(Client.GetLeakyBucket("two", "a", "b"), Client.GetLeakyBucket("two", "a|b"));
        Assert.Equal(Client.GetTokenBucket("none"), Client.GetTokenBucket("none", ""));
        await Rules.RemoveAsync("none");
    }

    [Fact]
    public async Task Bucket_WithALimitInCode_CountsByIdAndKey()
    {
        var limit = LimitBy.TokenBucket("uploads", 3, "1/m");
        var bucket = Client.GetTokenBucket(limit, "ada");

        Assert.True((await bucket.AcquireAsync(3)).IsAllowed);
        Assert.Equal(Minute, (await bucket.AcquireAsync()).RetryAfter);
        Assert.Equal(0, (await bucket.GetStateAsync()).Remaining);
        Assert.Equal(3, (await Client.GetTokenBucket(limit, "bob").GetStateAsync()).Remaining);
        Assert.Equal(3, (await Client.GetTokenBucket(limit with { Id = "other" }, "ada").GetStateAsync()).Remaining);
        await bucket.ResetAsync();
        Assert.Equal(3, (await bucket.GetStateAsync()).Remaining);
    }

    [Fact]
    public async Task Queue_UnderTheFakeClock_DeliversEachItemWhenItIsDue()
    {
        await Rules.SetAsync(LimitBy.Queue("letters", 50, "1/m", "user"));
        var (queue, start) = (Client.GetLeakyBucket("letters", "ada"), cluster.Kit.Clock.GetUtcNow());
        for (var i = 0; i < 30; i++)
        {
            var reply = await queue.EnqueueAsync($"{i}", new byte[] { 1 });
            Assert.Equal((true, start, start + (i * Minute)), (reply.IsAccepted, reply.EnqueuedAt, reply.DueAt));
        }

        for (var i = 0; i < 30; i++)
        {
            Assert.Equal($"{i}", (await cluster.Kit.NextDeliveryAsync()).Work.Id);
            cluster.Kit.Clock.Advance(Minute);
        }
    }

    [Fact]
    public async Task Call_ToTheWrongGrain_NamesTheRightOne()
    {
        await Rules.SetAsync(LimitBy.LeakyBucket("leak", 5, "1/s", "user"));
        await Rules.SetAsync(LimitBy.Queue("line", 5, "1/s", "user"));

        await SaysAsync(
            "GetTokenBucket(\"leak\", key).DecideAsync()", async () => await Client.GetLeakyBucket("leak", "ada").AcquireAsync());
        await SaysAsync("LimitBy.Queue", async () => await Client.GetLeakyBucket("leak", "ada").EnqueueAsync("a", ""));
        await SaysAsync("GetLeakyBucket(\"line\", key)", async () => await Client.GetTokenBucket("line", "ada").AcquireAsync());
        await SaysAsync("id and key apart", async () => await Client.GetTokenBucket("leak/ada").AcquireAsync());
        await SaysAsync("GetRules()", async () => await Client.GetGrain<IRuleGrain>("api").ReplaceAsync([], null, "test", null));
        Assert.Equal(4, (await Client.GetTokenBucket("leak", "ada").AcquireAsync()).Remaining);

        static async Task SaysAsync(string advice, Func<Task> call) =>
            Assert.Contains(advice, (await Assert.ThrowsAsync<ArgumentException>(call)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Kit_InAClassicTestCluster_HasRulesAndClock()
    {
        var builder = new TestClusterBuilder(1) { Options = { ConfigureFileLogging = false } };
        var kit = builder.AddThrottle(LimitBy.TokenBucket("daily", 5, "1/d"));
        await using var classic = builder.Build();
        await classic.DeployAsync();
        var bucket = classic.Client.GetTokenBucket("daily");

        await bucket.AcquireAsync(4);
        await classic.DeactivateAsync(bucket);
        kit.Clock.Advance(TimeSpan.FromDays(2));

        Assert.Equal(3, (await bucket.GetStateAsync()).Remaining);
    }
}
