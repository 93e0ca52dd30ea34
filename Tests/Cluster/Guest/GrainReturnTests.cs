using Throttle.Client;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Client;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Returns and leases by grain call. The clock stands still, so many grants have the same instant and numbers.</summary>
public sealed class GrainReturnTests(KitCluster cluster) : IClassFixture<KitCluster>
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static readonly Rule[] OnePermit =
    [
        LimitBy.TokenBucket("token-bucket", 1, "1/h", "user"),
        LimitBy.TokenBucket("in-memory", 1, "1/s", "user"),
        LimitBy.Gcra("gcra", "1/h", 1, "user"),
        LimitBy.LeakyBucket("leaky-bucket", 1, "1/h", "user"),
        LimitBy.FixedWindow("fixed-window", 1, "1h", "user"),
        LimitBy.SlidingLog("sliding-log", 1, "1h", "user"),
        LimitBy.SlidingWindow("sliding-window", 1, "1h", "user"),
        LimitBy.Spacing("spacing", "1h", 1, "user"),
        LimitBy.Queue("queue", 1, "1/h", "user"),
        LimitBy.Concurrency("concurrency", 1, "30s", "user"),
        LimitBy.Credits("credits", 5, 1, "user"),
        LimitBy.FairShare("fair-share", "1/h", 1, "member", "user"),
    ];

    private readonly string _key = $"{Guid.NewGuid()}";

    public static TheoryData<string> Ids() => [.. OnePermit.Select(rule => rule.Id)];

    [Theory]
    [MemberData(nameof(Ids))]
    public async Task Return_UnderARule_CountsOnceForEachGrant(string id)
    {
        var bucket = await BucketAsync(RuleOf(id));

        await CheckReturnsAsync(() => bucket.AcquireAsync(), reply => bucket.ReturnAsync(reply));
    }

    [Theory]
    [MemberData(nameof(Ids))]
    public async Task Return_UnderALimitInCode_CountsOnceForEachGrant(string id)
    {
        var bucket = cluster.Client.GetTokenBucket(RuleOf(id), _key);

        await CheckReturnsAsync(() => bucket.AcquireAsync(), reply => bucket.ReturnAsync(reply));
    }

    [Theory]
    [InlineData("in-memory", 1)]
    [InlineData("token-bucket", 60)]
    public async Task Return_RepeatedAfterItsReceiptHasEnded_GivesNothingBack(string id, int minutes)
    {
        var bucket = await BucketAsync(RuleOf(id));
        var first = await bucket.AcquireAsync();
        Assert.True(await bucket.ReturnAsync(first));
        cluster.Kit.Clock.Advance(minutes * Minute);
        Assert.True((await bucket.AcquireAsync()).IsAllowed);

        Assert.False(await bucket.ReturnAsync(first));
        Assert.False((await bucket.AcquireAsync()).IsAllowed);
    }

    [Fact]
    public async Task Return_OfAReservation_FreesItsTurn()
    {
        var bucket = await BucketAsync(RuleOf("in-memory"));
        await bucket.AcquireAsync();
        var reserved = await bucket.AcquireAsync(1, Minute);

        Assert.True(await bucket.ReturnAsync(reserved));
        Assert.Equal(reserved.Delay, (await bucket.AcquireAsync(1, Minute)).Delay);
    }

    [Theory]
    [InlineData("free")]
    [InlineData("staff")]
    public async Task Return_OfAnotherPlan_AddsNothingToTheBalance(string plan)
    {
        var plans = new Plans("plan", [new("paid", RuleOf("credits").Limit), new("staff", new UnlimitedSpec())]);
        var bucket = await BucketAsync(LimitBy.FixedWindow("plans", 5, "1d", "user") with { Plans = plans });
        var granted = await bucket.AcquireAsync(1, plan);
        Assert.True((await bucket.AcquireAsync(1, "paid")).IsAllowed);

        await bucket.ReturnAsync(granted);

        Assert.False((await bucket.AcquireAsync(1, "paid")).IsAllowed);
        Assert.Equal(5, (await bucket.AcquireAsync(0, "free")).Remaining);
    }

    [Fact]
    public async Task Lease_WhileTheClockMoves_IsRenewedUntilItIsDisposed()
    {
        var bucket = await BucketAsync(RuleOf("concurrency"));
        var inline = cluster.Client.GetTokenBucket(RuleOf("concurrency"), _key);

        await using (await bucket.LeaseAsync())
        await using (await inline.LeaseAsync())
        {
            cluster.Kit.Clock.Advance(2 * Minute);
            await using var refused = await bucket.LeaseAsync();
            Assert.False(refused.IsAllowed);
            Assert.False((await inline.AcquireAsync()).IsAllowed);
        }

        Assert.True((await bucket.AcquireAsync()).IsAllowed);
        Assert.True((await inline.AcquireAsync()).IsAllowed);
    }

    [Fact]
    public async Task Lease_WhoseRuleIsShortened_KeepsItsPlace()
    {
        var rule = RuleOf("concurrency");
        var bucket = await BucketAsync(rule);
        await using var lease = await bucket.LeaseAsync();

        await BucketAsync(rule with { Limit = LimitBy.Concurrency(rule.Id, 1, "2s").Limit });
        cluster.Kit.Clock.Advance(2 * Minute);

        Assert.False((await bucket.AcquireAsync()).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lease_OfARateLimit_StaysSpentUnlessTheCallerAsks(bool returnOnDispose)
    {
        var bucket = await BucketAsync(RuleOf("token-bucket"));

        await using (var lease = await bucket.LeaseAsync())
        {
            Assert.False(lease.ReturnOnDispose);
            lease.ReturnOnDispose = returnOnDispose;
        }

        Assert.Equal(returnOnDispose, (await bucket.AcquireAsync()).IsAllowed);
    }

    [Fact]
    public async Task Lease_InAGrain_WaitsAndRenewsAndEnds()
    {
        var bucket = await BucketAsync(RuleOf("concurrency"));
        var held = await bucket.AcquireAsync();
        var working = cluster.Client.GetGrain<IShopGrain>(1).LeaseAsync("concurrency", _key, 2 * Minute);

        await bucket.ReturnAsync(held);

        Assert.Equal(0, await working);
        Assert.True((await bucket.AcquireAsync()).IsAllowed);
    }

    [Fact]
    public async Task Lease_WhoseRuleWasRemoved_IsDisposedWithoutAnException()
    {
        var bucket = await BucketAsync(RuleOf("concurrency"));
        await using var lease = await bucket.LeaseAsync();

        await cluster.Client.GetRules().RemoveAsync("concurrency");

        await Assert.ThrowsAsync<ArgumentException>(() => lease.ReturnAsync().AsTask());
    }

    [Fact]
    public async Task EndLease_WithTheIdOfAReply_NamesTheCallThatWorks()
    {
        var bucket = await BucketAsync(RuleOf("concurrency"));
        var reply = await bucket.AcquireAsync();

        var fault = await Assert.ThrowsAsync<FormatException>(() => cluster.Throttle.EndLeaseAsync($"{reply.LeaseId}").AsTask());

        Assert.Contains("ReturnAsync", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Example_OfTheManual_Runs()
    {
        await cluster.Client.GetRules().SetAsync(LimitBy.TokenBucket("per-client", 20, "1/h", "client"));
        await cluster.Client.GetRules().SetAsync(LimitBy.Concurrency("exports", 1, "30s", "client"));

        Assert.True(await ClientExamples.ReturnAndLeaseAsync(cluster.Client, () => Task.CompletedTask, CancellationToken.None));
    }

    private static Rule RuleOf(string id) => OnePermit.Single(rule => rule.Id == id);

    private static async Task CheckReturnsAsync(Func<ValueTask<BucketReply>> acquire, Func<BucketReply, ValueTask<bool>> giveBack)
    {
        var first = await acquire();
        Assert.True(await giveBack(first));
        var second = await acquire();
        Assert.True(second.IsAllowed);

        Assert.False(await giveBack(first));
        var refused = await acquire();
        Assert.False(refused.IsAllowed);
        Assert.False(await giveBack(refused));

        Assert.True(await giveBack(second));
        Assert.True((await acquire()).IsAllowed);
    }

    private async Task<IBucketGrain> BucketAsync(Rule rule)
    {
        await cluster.Client.GetRules().SetAsync(rule);
        return cluster.Client.GetBucketGrain(rule.Limit, rule.Id, _key);
    }
}
