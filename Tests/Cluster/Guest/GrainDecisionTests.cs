using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>How <c>DecideAsync</c> finds its rule, key and plan in a client that registers nothing of Throttle.</summary>
public sealed class GrainDecisionTests(PlainCluster cluster) : IClassFixture<PlainCluster>
{
    private static readonly Plans Pro = new("plan", [new("pro", new TokenBucketSpec(50, Rate.Parse("1/h")))]);

    private IClusterClient Client => cluster.Client;

    [Fact]
    public async Task Decide_UnderARenamedRuleWithAConvertedKey_UsesOneBucketFromEveryHost()
    {
        await SetAsync(LimitBy.TokenBucket("renamed", 5, "1/h", "tenant", "user|lower") with { Buckets = "former" });
        var inSilo = cluster.Silo.GetRequiredService<IGrainFactory>().GetTokenBucket("renamed", "a|b", "ADA");
        var inClient = Client.GetTokenBucket("renamed", "a|b", "Ada");

        await inSilo.DecideAsync();
        await inSilo.AcquireAsync();
        var decision = await inClient.DecideAsync(new ThrottleRequest { Rule = "renamed", Key = BucketKey.Of("a|b", "aDa") });

        Assert.Equal(("renamed", 2), (decision.Rule!.Id, decision.Remaining));
        Assert.Equal(new BucketLevel(5, 2, TimeSpan.FromHours(3)), await inClient.InspectAsync());
    }

    [Fact]
    public async Task Decide_WithoutAPlan_GivesAFormerCustomerTheDefaultLimit()
    {
        var bucket = await BucketAsync(LimitBy.TokenBucket("plans", 2, "1/h", "user") with { Plans = Pro });

        Assert.Equal(50, (await bucket.DecideAsync(plan: "pro")).Limit);
        Assert.Equal(2, (await bucket.DecideAsync()).Limit);
        Assert.Equal(50, (await bucket.DecideAsync(new ThrottleRequest([("plan", "pro")]))).Limit);
        Assert.Equal(2, (await bucket.DecideAsync(new ThrottleRequest())).Limit);
    }

    [Fact]
    public async Task Decide_WithPlansByAPartOfTheKey_FindsThePlanThere()
    {
        await SetAsync(LimitBy.TokenBucket("keyed", 2, "1/h", "user", "plan") with { Plans = Pro });

        Assert.Equal(50, (await Client.GetTokenBucket("keyed", "ada", "pro").DecideAsync()).Limit);
    }

    [Fact]
    public async Task Decide_WithPlansOnlyInTheOverflow_PassesThePlanOn()
    {
        await SetAsync(LimitBy.TokenBucket("extra", 2, "1/h", "user") with { Plans = Pro });
        var bucket = await BucketAsync(LimitBy.TokenBucket("included", 1, "1/h", "user") with { Overflow = "extra" });

        Assert.Equal("extra", (await bucket.DecideAsync(10, plan: "pro")).PaidBy);
        Assert.False((await bucket.DecideAsync(10)).IsAllowed);
    }

    [Fact]
    public async Task Decide_OfAnotherBucket_ThrowsAndTakesNothing()
    {
        var bucket = await BucketAsync(LimitBy.TokenBucket("strict", 5, "1/h", "user"));
        await SetAsync(LimitBy.TokenBucket("pair", 5, "1/h", "tenant", "user"));

        var rule = await Assert.ThrowsAsync<ArgumentException>(() => bucket.DecideAsync(new ThrottleRequest { Rule = "pair" }).AsTask());
        var key = await Assert.ThrowsAsync<ArgumentException>(() => bucket.DecideAsync(new ThrottleRequest { Key = "bob" }).AsTask());
        await Assert.ThrowsAsync<ArgumentException>(() => Client.GetTokenBucket("pair", "ada").DecideAsync().AsTask());
        await Assert.ThrowsAsync<UnknownRuleException>(() => Client.GetTokenBucket("absent", "ada").DecideAsync().AsTask());

        ApprovedMessages.Expect("another rule", rule.Message);
        ApprovedMessages.Expect("another key", key.Message);
        Assert.Equal(5, (await bucket.InspectAsync()).Remaining);
    }

    [Fact]
    public async Task Decide_RightAfterAnEdit_FollowsIt()
    {
        for (var capacity = 1; capacity <= 20; capacity++)
        {
            var bucket = await BucketAsync(LimitBy.TokenBucket($"new-{capacity}", capacity, "1/h", "user"));

            Assert.Equal(capacity, (await bucket.DecideAsync()).Limit);
        }
    }

    [Fact]
    public async Task ReturnAndSettle_OfADecision_CorrectTheBucket()
    {
        var bucket = await BucketAsync(LimitBy.TokenBucket("settled", 10, "1/h", "user"));
        var plain = await bucket.DecideAsync(3);
        var held = await bucket.DecideAsync(new ThrottleRequest([], Cost: 5) { Id = new("order-1") });
        var refused = await bucket.DecideAsync(new ThrottleRequest([], Cost: 5) { Id = new("order-2") });

        await Assert.ThrowsAsync<ArgumentException>(() => bucket.SettleAsync(plain, 1).AsTask());
        Assert.True(await bucket.ReturnAsync(plain));
        Assert.Single(await bucket.SettleAsync(held, 1));
        Assert.Empty(await bucket.SettleAsync(refused, 1));

        Assert.Equal(9, (await bucket.InspectAsync()).Remaining);
    }

    [Fact]
    public async Task Lease_OfADecision_IsRenewedAndEnded()
    {
        var bucket = await BucketAsync(LimitBy.Concurrency("places", 1, "30s", "user"));
        Assert.True(await bucket.ReturnAsync(await bucket.DecideAsync()));

        await using (var lease = await bucket.LeaseAsync(new ThrottleRequest()))
        {
            await Task.Run(() => cluster.Time.Advance(TimeSpan.FromMinutes(1)));
            Assert.True(lease.IsAllowed);
            Assert.False((await bucket.DecideAsync()).IsAllowed);
        }

        Assert.True((await bucket.DecideAsync()).IsAllowed);
    }

    [Fact]
    public async Task Decide_InsideAGrain_ContinuesOnItsScheduler()
    {
        await SetAsync(LimitBy.TokenBucket("inside", 1, "1/h", "user"));
        var shop = Client.GetGrain<IShopGrain>(1);

        Assert.Equal((1, 1), (await shop.OrderIfAllowedAsync("inside"), await shop.OrderIfAllowedAsync("inside")));
    }

    [Fact]
    public async Task NewNames_OfReleasedCalls_MeanTheSame()
    {
        var rule = LimitBy.TokenBucket("names", 1, "1/h", "user");
        var bucket = await BucketAsync(rule);
        await bucket.AcquireAsync();
        await Client.GetTokenBucket(rule, "ada").AcquireAsync();

        Assert.Equal(TimeSpan.FromHours(1), (await bucket.ReserveAsync(1, TimeSpan.FromHours(1))).Delay);
        Assert.Equal(new BucketLevel(1, 0, TimeSpan.FromHours(1)), await Client.GetInlineBucket(rule, "ada").InspectAsync());
    }

    private ValueTask SetAsync(Rule rule) => Client.GetRules().SetAsync(rule);

    private async Task<ITokenBucketGrain> BucketAsync(Rule rule)
    {
        await SetAsync(rule);
        return Client.GetTokenBucket(rule.Id, "ada");
    }
}
