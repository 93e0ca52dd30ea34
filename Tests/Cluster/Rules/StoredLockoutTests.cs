using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>Lockouts with migrations, crashes and old silos.</summary>
public sealed class StoredLockoutTests
{
    private static readonly TimeSpan Lockout = TimeSpan.FromSeconds(30);
    private static readonly Rule Logins = LimitBy.TokenBucket("logins", 3, "3/s", "user").WithLockout(Lockout);

    [Fact]
    public async Task Lockout_AfterACrash_HoldsUnlessItWasLifted()
    {
        ClusterSetup crashed;
        await using (var before = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Logins] }))
        {
            // The first write spends the last permit ahead, which must not cover the lockout.
            await before.Throttle.AcquireAsync([("user", "locked")], 2);
            await before.ThrottleOf(before.Silos[0]).AcquireAsync([("user", "locked")]);
            await before.Throttle.AcquireAsync([("user", "lifted")], 2);
            await before.Throttle.ReturnAsync(await before.Throttle.AcquireAsync([("user", "lifted")]));
            crashed = before.Setup with { Storage = before.Storage.Copy(), Start = before.Time.GetUtcNow().AddSeconds(10), Stop = new() };
        }

        await using var after = await ThrottleCluster.StartAsync(crashed);

        Assert.Equal(TimeSpan.FromSeconds(20), (await after.Throttle.AcquireAsync([("user", "locked")])).RetryAfter);
        Assert.Equal(2, (await after.Throttle.AcquireAsync([("user", "lifted")])).Remaining);
    }

    [Fact]
    public async Task Lockout_InMemory_MovesWithItsBucket()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = [Logins with { Durability = Durability.Memory }] });
        await cluster.PlaceAsync(cluster.Silos[0], "logins", "ada");
        await cluster.Throttle.AcquireAsync([("user", "ada")], 3);

        await cluster.MoveShardAsync(cluster.Silos[1], "logins", "ada");

        Assert.Equal(Lockout, (await cluster.Throttle.AcquireAsync([("user", "ada")])).RetryAfter);
    }
}
