using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>New messages and stored formats wait for the last old silo.</summary>
public sealed class ClusterFormatTests
{
    [Fact]
    public async Task NewFormat_IsUsedOnlyAfterTheLastOldSiloHasLeft()
    {
        var format = ClusterFormat.Ledger;
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.Credits("paid", 1_000, 1_000, "user")],
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        format = ClusterFormat.Latest;
        var (old, upgraded) = (cluster.Silos[0], await cluster.Host.StartAdditionalSiloAsync());
        var (throttle, request) = (cluster.ThrottleOf(upgraded), new ThrottleRequest([("user", "1")], 10) { Id = new("a") });
        await cluster.PlaceAsync(upgraded, "paid", "1");
        Assert.Equal(990, (await throttle.AcquireAsync(request)).Remaining);

        Assert.Equal(FailureReason.Upgrading, (await throttle.PauseAsync(request, TimeSpan.FromMinutes(1))).Error?.Reason);
        Assert.Equal(FailureReason.Upgrading, (await cluster.Throttle.PauseAsync(request, TimeSpan.FromMinutes(1))).Error?.Reason);

        // The second format cannot refund a request, but it can cancel it.
        Assert.Equal(1_000, (await throttle.ReturnAsync(request)).Remaining);
        Assert.Equal(1_000, (await throttle.ReturnAsync(request)).Remaining);

        await cluster.Host.StopSiloAsync(old);
        await Eventually.IsTrueAsync(() => upgraded.ServiceProvider.GetRequiredService<ClusterFormat>().Has(ClusterFormat.Latest), "the new format is in use");

        Assert.Null((await throttle.PauseAsync(request, TimeSpan.FromMinutes(1))).Error);
    }

    [Fact]
    public async Task RequestWithAnId_RefusedInTheSecondFormat_CostsNothing()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.Credits("large", 1_000, 1_000, "user"), LimitBy.Credits("small", 1_000, 5, "user")],
            Services = services => services.AddSingleton(new SiloFormat(ClusterFormat.Ledger)),
        });
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);

        Assert.False((await throttle.AcquireAsync(new ThrottleRequest([("user", "1")], 10) { Id = new("a") })).IsAllowed);

        Assert.Equal(1_000, (await throttle.InspectAsync("large", "1"))?.Limiter.Remaining);
    }

    [Fact]
    public async Task OnlyByName_WithASiloOfTheSecondFormat_IsRefused()
    {
        await using var cluster = await ThrottleCluster.StartAsync(
            new() { Silos = 1, Services = services => services.AddSingleton(new SiloFormat(ClusterFormat.Ledger)) });
        var (rules, logins) = (ThrottleCluster.RulesOf(cluster.Silos[0]), LimitBy.SlidingLog("logins", 5, "1m").WithLockout(TimeSpan.FromHours(1)));
        await rules.ReplaceAsync([logins]);

        var refused = await Assert.ThrowsAsync<InvalidRulesException>(async () => await rules.ReplaceAsync([logins with { OnlyByName = true }]));

        Assert.Contains("only-by-name needs version 0.3.0", refused.Message, StringComparison.Ordinal);
    }
}
