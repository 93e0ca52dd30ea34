using Throttle.Client;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Returns by grain call to a silo that did not grant the permits, or that runs the last release.</summary>
public sealed class GrainReturnAfterChangeTests
{
    private static readonly Rule Balance = LimitBy.Credits("paid", 10, 10, "user");

    [Fact]
    public async Task Return_AfterARestart_StillCountsOnce()
    {
        await using var application = new ApplicationCluster(Balance);
        var first = await application.StartAsync(application.AddThrottle);
        var bucket = ApplicationCluster.GrainsOf(first).GetTokenBucket(Balance, "ada");
        var returned = await bucket.AcquireAsync(2);
        var kept = await bucket.AcquireAsync(3);
        await bucket.AcquireAsync(4);
        await bucket.ReturnAsync(returned);

        await application.StopAsync(first);
        var second = await application.StartAsync(application.AddThrottle);
        bucket = ApplicationCluster.GrainsOf(second).GetTokenBucket(Balance, "ada");

        Assert.True(await bucket.ReturnAsync(kept));
        Assert.False(await bucket.ReturnAsync(returned));
        Assert.Equal(6, (await bucket.GetStateAsync()).Remaining);
    }

    [Fact]
    public async Task Return_OfAnOldReplyWithoutANumber_CountsOnce()
    {
        await using var application = new ApplicationCluster(Balance);
        var silo = await application.StartAsync(application.AddThrottle);
        var bucket = ApplicationCluster.GrainsOf(silo).GetTokenBucket("paid", "ada");
        await bucket.AcquireAsync(4);
        var reply = await bucket.AcquireAsync(2) with { GrantNumber = 0 };

        Assert.True(await bucket.ReturnAsync(reply));
        Assert.False(await bucket.ReturnAsync(reply));
        Assert.Equal(6, (await bucket.GetStateAsync()).Remaining);
    }

    [Fact]
    public async Task Return_ToAnotherKey_ThrowsAndMakesNoCredits()
    {
        await using var application = new ApplicationCluster(Balance);
        var grains = ApplicationCluster.GrainsOf(await application.StartAsync(application.AddThrottle));
        var ofAda = await grains.GetTokenBucket("paid", "ada").AcquireAsync(5);
        var ofInline = await grains.GetTokenBucket(Balance, "bob").AcquireAsync(5);
        var bob = grains.GetTokenBucket("paid", "bob");
        await bob.AcquireAsync(6);

        await Assert.ThrowsAsync<InvalidOperationException>(async () => await bob.ReturnAsync(ofAda));
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await bob.ReturnAsync(ofInline));

        Assert.Equal(4, (await bob.GetStateAsync()).Remaining);
    }
}
