using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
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

    [Fact]
    public async Task OverrideWithAPlanOrItsAlgorithm_BesideAnOldSilo_IsRefused()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(ClusterFormat.PlanOverrides - 1)),
        });
        var grain = cluster.Client.GetGrain<IRuleGrain>(IRuleGrain.Key);
        var daily = LimitBy.FixedWindow("any", 5, "1d").Limit;
        var rule = LimitBy.TokenBucket("a", 1, "1/s", "user") with { Plans = new("plan", [new("pro", daily)]) };
        await cluster.Rules.ReplaceAsync([rule]);
        await cluster.Rules.SetOverrideAsync(new("a", "1", rule.Limit, EditNote.Program));

        foreach (var value in new[] { KeyOverride.OfPlan("a", "1", "pro", EditNote.Program), new("a", "1", daily, EditNote.Program) })
        {
            await Assert.ThrowsAsync<InvalidRulesException>(() => cluster.Rules.SetOverrideAsync(value).AsTask());
            await Assert.ThrowsAsync<ArgumentException>(() => grain.SetOverrideAsync("a", "1", OverrideWire.From(value)).AsTask());
        }
    }

    [Theory]
    [InlineData(ClusterFormat.DeliveryFields - 1, true)]
    [InlineData(ClusterFormat.DeliveryFields, false)]
    public async Task NewDeliveryField_IsRefusedOnlyBesideAnOldSilo(int format, bool isRefused)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        var grain = cluster.Client.GetGrain<IRuleGrain>(IRuleGrain.Key);
        var mail = LimitBy.Queue("mail", 1, "1/s") with { Deliver = new() { Attempts = 2 } };
        await cluster.Rules.ReplaceAsync([mail]);
        Delivery[] edits =
            [new() { Paused = true }, new() { Concurrency = 2 }, new() { Retention = TimeSpan.FromDays(1) }, new() { CountsAgainst = "a" }];
        foreach (var edit in edits)
        {
            Rule[] rules = [mail with { Deliver = edit }, LimitBy.TokenBucket("a", 1, "1/s")];

            var ofClient = await Record.ExceptionAsync(() => cluster.Rules.ReplaceAsync(rules).AsTask());
            var ofGrain = await Record.ExceptionAsync(() => grain.ReplaceAsync([.. rules.Select(RuleWire.From)], null, "a", null).AsTask());

            Assert.Equal(isRefused ? typeof(InvalidRulesException) : null, ofClient?.GetType());
            Assert.Equal(isRefused ? typeof(ArgumentException) : null, ofGrain?.GetType());
        }
    }

    [Theory]
    [InlineData(ClusterFormat.Oldest)]
    [InlineData(ClusterFormat.Latest)]
    public async Task Overflow_WaitsForTheLastOldSilo_ButRefundsFindTheirPayer(int format)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        var wallet = LimitBy.Credits("wallet", 1000, 100, "user");
        var quota = LimitBy.SlidingLog("quota", 10, "1d", "user");
        var fault = await Record.ExceptionAsync(() => cluster.Rules.ReplaceAsync([quota with { Overflow = "wallet" }, wallet]).AsTask());
        Assert.Equal(format == ClusterFormat.Oldest ? typeof(InvalidRulesException) : null, fault?.GetType());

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

    [Theory]
    [InlineData(ClusterFormat.Oldest, "first")]
    [InlineData(ClusterFormat.Latest, "wallet")]
    public async Task RefusedId_IsSoughtInLaterRules_OnlyWithoutOldSilos(int format, string decisive)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        await cluster.Rules.ReplaceAsync([LimitBy.SlidingLog("first", 1, "1d"), LimitBy.Credits("wallet", 1, 1)]);
        var throttle = cluster.Client.ServiceProvider.GetRequiredService<IThrottle>();
        await throttle.AcquireAsync([]);

        var refused = await throttle.AcquireAsync(new ThrottleRequest([]) { Id = new("id") });

        Assert.Equal((false, decisive), (refused.IsAllowed, refused.Rule?.Id));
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
