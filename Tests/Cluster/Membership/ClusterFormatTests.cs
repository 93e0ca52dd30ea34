using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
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
}
