using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Grains.Storage;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>New messages and stored formats wait for the last old silo.</summary>
public sealed class ClusterFormatTests
{
    [Fact]
    public async Task NewFormat_IsUsedOnlyAfterTheLastOldSiloHasLeft()
    {
        var format = ClusterFormat.First;
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.Credits("paid", 1_000, 1_000, "user")],
            Services = services => services.AddSingleton(new SiloFormat(format)),
        });
        format = ClusterFormat.Latest;
        var (old, upgraded) = (cluster.Silos[0], await cluster.Host.StartAdditionalSiloAsync());
        var (throttle, grain) = (cluster.ThrottleOf(upgraded), cluster.Bucket("paid", "1").GetGrainId());
        await cluster.PlaceAsync(upgraded, "paid", "1");
        var holds = await Task.WhenAll(Enumerable.Range(0, 2 * IdPages.PageSize).Select(_ => throttle.HoldAsync(new([("user", "1")], 10)).AsTask()));

        Assert.Equal((200, false), await StoredAsync());
        Assert.Equal(FailureReason.Upgrading, (await throttle.RunAsync("paid", "1", new DebitOp(5, "a")))?.Error?.Reason);
        Assert.Equal(FailureReason.Upgrading, (await cluster.Throttle.RunAsync("paid", "1", new DebitOp(5, "a")))?.Error?.Reason);
        Assert.Equal(365, (await throttle.ReturnAsync(new ThrottleRequest([("user", "1")], 5))).Remaining);

        await cluster.Host.StopSiloAsync(old);
        await Eventually.IsTrueAsync(() => upgraded.ServiceProvider.GetRequiredService<ClusterFormat>().Has(ClusterFormat.Ledger), "the new format is in use");

        Assert.Equal((CreditOutcome.Added, 370), ((await throttle.RunAsync("paid", "1", new DebitOp(5, "a")))!.Value.Value.Outcome, (await holds[0].SettleAsync(0))[0].Remaining));
        Assert.Equal((201, true), await StoredAsync());

        async Task<(int Kind, bool HasPages)> StoredAsync()
        {
            var record = new GrainState<BucketRecord>();
            await cluster.Storage.ReadStateAsync("bucket", grain, record);
            return (record.State!.State![0], record.State.Pages is not null);
        }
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
