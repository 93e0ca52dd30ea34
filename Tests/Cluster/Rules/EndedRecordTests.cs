using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

public sealed class EndedRecordTests
{
    private static readonly Rule Daily = LimitBy.TokenBucket("api", 1000, "1000/d", "user") with { OnError = OnError.Deny, OnChange = OnChange.Reset };

    /// <summary>The old record counts more than the new use, but the next start would end it again.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Use_AfterAnIdleKeyWasPurgedOrReset_SurvivesACrash(bool isPurge)
    {
        var setup = await CrashAfterAsync(new() { Silos = 1, Rules = [Daily] }, cluster => cluster.Throttle.AcquireAsync([("user", "ann")], 400).AsTask());
        setup = await CrashAfterAsync(setup, async cluster =>
        {
            await (isPurge ? cluster.Rules.PurgeAsync("api") : cluster.Rules.ReplaceAsync([Daily with { Limit = LimitBy.TokenBucket("api", 5, "5/d").Limit }]));
            await cluster.EveryoneHasAsync((await cluster.Rules.ReplaceAsync([Daily])).Version);
            Assert.Equal(700, (await cluster.Throttle.AcquireAsync([("user", "ann")], 300)).Remaining);
        });

        await using var restarted = await ThrottleCluster.StartAsync(setup);
        Assert.InRange((await restarted.Throttle.AcquireAsync([("user", "ann")], 0)).Remaining, 600, 700);
    }

    private static async Task<ClusterSetup> CrashAfterAsync(ClusterSetup setup, Func<ThrottleCluster, Task> use)
    {
        await using var cluster = await ThrottleCluster.StartAsync(setup);
        await use(cluster);
        return cluster.Setup with { Storage = cluster.Storage.Copy(), Start = cluster.Time.GetUtcNow(), Stop = new() };
    }
}
