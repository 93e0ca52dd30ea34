using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>New messages and stored formats wait for the last old silo.</summary>
public sealed class ClusterFormatTests
{
    [Fact]
    public async Task NewFormat_IsUsedOnlyAfterTheLastOldSiloHasLeft()
    {
        var format = ClusterFormat.Latest - 1;
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        format = ClusterFormat.Latest;
        var old = cluster.Silos[0];
        var upgraded = await cluster.Host.StartAdditionalSiloAsync();
        var seen = upgraded.ServiceProvider.GetRequiredService<ClusterFormat>();
        Assert.True(seen.Has(ClusterFormat.Latest - 1));
        Assert.False(seen.Has(ClusterFormat.Latest));

        await cluster.Host.StopSiloAsync(old);

        await Eventually.IsTrueAsync(() => seen.Has(ClusterFormat.Latest), "the new format is in use");
    }

    [Theory]
    [InlineData(ClusterFormat.HashesAndLongLists - 1, true, 0)]
    [InlineData(ClusterFormat.HashesAndLongLists, false, 0)]
    [InlineData(ClusterFormat.HashesAndLongLists - 1, true, 1_001)]
    [InlineData(ClusterFormat.HashesAndLongLists, false, 10_000)]
    public async Task HashedKeyOrLongList_IsRefusedOnlyBesideAnOldSilo(int format, bool isRefused, int networks)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        var grain = cluster.Client.GetGrain<IRuleGrain>(IRuleGrain.Key);
        await cluster.Rules.ReplaceAsync([LimitBy.TokenBucket("a", 1, "1/s", "x-api-key")]);
        var list = new Condition("ip", [.. Enumerable.Range(0, networks).Select(i => $"10.{i / 256}.{i % 256}.0/24")]);
        var rule = networks == 0 ? LimitBy.TokenBucket(
            "a", 1, "1/s", "x-api-key|hash") : LimitBy.TokenBucket("a", 1, "1/s") with { Match = [list] };

        var ofClient = await Record.ExceptionAsync(() => cluster.Rules.ReplaceAsync([rule]).AsTask());
        var ofGrain = await Record.ExceptionAsync(() => grain.ReplaceAsync([RuleWire.From(rule)], null, "a", null).AsTask());

        Assert.Equal(isRefused ? typeof(InvalidRulesException) : null, ofClient?.GetType());
        Assert.Equal(isRefused ? typeof(ArgumentException) : null, ofGrain?.GetType());
    }

    [Theory]
    [InlineData(ClusterFormat.SharedKeys - 1, "bearer T")]
    [InlineData(ClusterFormat.SharedKeys, "Bearer T")]
    public async Task Spelling_BesideAnOldSilo_HasTheKeyThatThisSiloWouldMake(int format, string key)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        await cluster.Rules.ReplaceAsync([LimitBy.SlidingLog("daily", 5, "1d", "authorization")]);
        var throttle = cluster.Client.ServiceProvider.GetRequiredService<IThrottle>();

        Assert.Equal(key, (await throttle.AcquireAsync([("authorization", "bearer T")])).Key);
        Assert.Equal(key == "bearer T", cluster.Client.ServiceProvider.GetRequiredService<IInlineLimits>().HaveOlderOwner);
    }

    [Fact]
    public async Task Refunds_UnderTwoPlans_FindTheirPayer()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        var wallet = LimitBy.Credits("wallet", 1000, 100, "user");
        var quota = LimitBy.SlidingLog("quota", 10, "1d", "user");

        await cluster.Rules.ReplaceAsync([quota with { Id = "api", Plans = new("plan", [new("prepaid", wallet.Limit)]) }]);
        var throttle = cluster.Client.ServiceProvider.GetRequiredService<IThrottle>();
        ThrottleRequest[] requests = [new([("user", "ann"), ("plan", "prepaid")], 5), new([("user", "ann")], 5)];
        var paid = await throttle.ReserveEachAsync(requests);
        foreach (var i in new[] { 0, 0, 1, 1 })
        {
            var refund = await throttle.ReturnAsync(requests[i] with { Id = new($"refund-{i}") { IsOfRefund = true } }, paid[i].At);
            Assert.Equal((true, paid[i].Remaining + 5), (refund.IsReturned, refund.Remaining));
        }
    }

    [Fact]
    public async Task RefusedId_UnderTwoRules_IsSoughtInTheLaterOne()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        await cluster.Rules.ReplaceAsync([LimitBy.SlidingLog("first", 1, "1d"), LimitBy.Credits("wallet", 1, 1)]);
        var throttle = cluster.Client.ServiceProvider.GetRequiredService<IThrottle>();
        await throttle.AcquireAsync([]);

        var refused = await throttle.AcquireAsync(new ThrottleRequest([]) { Id = new("id") });

        Assert.Equal((false, "wallet"), (refused.IsAllowed, refused.Rule?.Id));
    }

    [Fact]
    public async Task Refund_OfAnOldClient_ReachesThePlanThatItNames()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        var prepaid = new Plan("prepaid", LimitBy.Credits("api", 1000, 100).Limit);
        await cluster.Rules.ReplaceAsync([LimitBy.SlidingLog("api", 10, "1d", "user") with { Plans = new("plan", [prepaid]) }]);
        var throttle = cluster.Client.ServiceProvider.GetRequiredService<ClusterThrottle>();
        var request = new ThrottleRequest([("user", "ann"), ("plan", "prepaid")], 5);
        var paid = await throttle.ReserveEachAsync([request, new([("user", "ann")], 5)]);

        var call = new BucketCall(cluster.Rules.Current, 0, "ann", 5).By("prepaid");
        await throttle.Buckets.RunAsync(call, new RefundOp(paid[0].Single.Limiter.Grant, Guid.NewGuid(), 1), default);

        Assert.Equal(100, (await throttle.PeekAsync(request with { Cost = 0 })).Remaining);
    }
}
