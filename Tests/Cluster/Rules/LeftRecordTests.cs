using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>A key leaves a stored quota for a limit in memory while it is not in memory itself.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LeftRecordTests
{
    private static readonly Rule Daily = LimitBy.SlidingLog("api", 1000, "1d", "user") with { OnError = OnError.Deny };
    private static readonly Rule Minute = LimitBy.SlidingLog("api", 1000, "1m", "user") with { OnError = OnError.Deny };
    private static readonly ThrottleRequest Held = new([("user", "ann")], 300) { Id = new("job") };

    [Theory]
    [InlineData(null, false)]
    [InlineData("ann", false)]
    [InlineData("ann", true)]
    [InlineData("a*", false)]
    public async Task Key_ThatWasIdleWhenItsQuotaEnded_CountsInItAndKnowsItsIds(string? pattern, bool endsByItself)
    {
        ClusterSetup restarted;
        await using (var before = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Minute] }))
        {
            await UseQuotaAsync(before, pattern, isOn: true, endsByItself ? before.Time.GetUtcNow().AddSeconds(30) : null);
            await before.Throttle.AcquireAsync(Held);
            await (endsByItself ? Task.CompletedTask : UseQuotaAsync(before, pattern, isOn: false));
            restarted = before.Setup with { Storage = before.Storage.Copy(), Start = before.Time.GetUtcNow().AddMinutes(2), Stop = new() };
        }

        await using var cluster = await ThrottleCluster.StartAsync(restarted);
        Assert.True((await cluster.Throttle.AcquireAsync(Held)).IsRepeated);
        Assert.True((await cluster.Throttle.AcquireAsync([("user", "ann")], 200)).IsAllowed);

        await UseQuotaAsync(cluster, pattern, isOn: true);
        Assert.Equal(500, (await cluster.Throttle.AcquireAsync([("user", "ann")], 0)).Remaining);
    }

    [Theory]
    [InlineData("nothing", false)]
    [InlineData("time", true)]
    [InlineData("a purge", true)]
    [InlineData("durability", true)]
    public async Task NewKey_WhileStorageFails_IsAnsweredOnceNoRecordCanBeLeft(string after, bool isAllowed)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Daily] });
        var set = await cluster.Rules.ReplaceAsync([after == "durability" ? Minute with { Durability = Durability.Memory } : Minute]);
        await cluster.EveryoneHasAsync((after == "a purge" ? await cluster.Rules.PurgeAsync("api") : set).Version);
        await cluster.AdvanceAsync(TimeSpan.FromDays(after == "time" ? 3 : 0));

        cluster.Storage.Break((_, grain) => grain.Key.ToString() == "api/bob" ? StorageFault.FailsBefore : StorageFault.None);

        Assert.Equal(isAllowed, (await cluster.Throttle.AcquireAsync([("user", "bob")])).IsAllowed);
        cluster.Storage.Break(null);
    }

    private static async Task UseQuotaAsync(ThrottleCluster cluster, string? pattern, bool isOn, DateTimeOffset? until = null)
    {
        if (pattern is null)
        {
            await cluster.EveryoneHasAsync((await cluster.Rules.ReplaceAsync([isOn ? Daily : Minute])).Version);
            return;
        }

        await (isOn
            ? cluster.Rules.SetOverrideAsync(new("api", pattern, Daily.Limit, EditNote.Program, until))
            : cluster.Rules.RemoveOverrideAsync("api", pattern));
        await cluster.EveryoneHasOverridesAsync(cluster.Rules);
    }
}
