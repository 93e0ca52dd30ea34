using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Client;
using Throttle.Client.Deciding;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The life of the engine behind <c>DecideAsync</c> in a host without <c>AddThrottleClient</c>.</summary>
public sealed class OnDemandEngineTests
{
    private static readonly Rule Orders = LimitBy.TokenBucket("orders", 100, "1/h", "user");

    [Fact]
    public async Task Stop_OfAPlainClient_ReportsAllUsageAndEndsTheEngine()
    {
        await using var cluster = await PlainCluster.StartAsync(Orders);
        var bucket = cluster.Client.GetTokenBucket("orders", "ada");
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => bucket.DecideAsync().AsTask())));
        var engine = await CallersEngine.OfAsync(bucket);

        // A request that is still being served asks after the stop has begun.
        cluster.Client.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        Assert.Equal(8, (await cluster.UsageOfAsync("orders")).Allowed);
        Assert.Equal(91, (await bucket.DecideAsync()).Remaining);
        await cluster.ClientHost.StopAsync();

        Assert.True(engine.Rules.IsStopped);
        Assert.Equal(new UsageCounts(9, 0, 0, 0, 9), await cluster.UsageOfAsync("orders"));
        Assert.False(cluster.ClientLog.Contains("rules cannot be reached"));
    }

    [Fact]
    public async Task Disposal_OfAClientThatWasNotStopped_EndsTheEngine()
    {
        await using var cluster = await PlainCluster.StartAsync(Orders);
        var bucket = cluster.Client.GetTokenBucket("orders", "ada");
        await bucket.DecideAsync();
        var engine = await CallersEngine.OfAsync(bucket);

        await ((IAsyncDisposable)cluster.ClientHost).DisposeAsync();

        await Eventually.IsTrueAsync(() => engine.Rules.IsStopped, "the engine has noticed that its host is gone");
    }

    [Fact]
    public async Task Stop_OfASiloWithOnlyTheGrains_ReportsItsUsage()
    {
        await using var cluster = await PlainCluster.StartAsync(Orders);
        await cluster.UsageOfAsync("orders");
        var second = await cluster.Host.StartAdditionalSiloAsync();
        await ApplicationCluster.GrainsOf(second).GetTokenBucket("orders", "ada").DecideAsync(3);

        await cluster.Host.StopSiloAsync(second);

        Assert.Equal(new UsageCounts(1, 0, 0, 0, 3), await cluster.UsageOfAsync("orders"));
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Decide_InAPlainClientWhileASiloIsKilled_NeitherThrowsNorRefuses()
    {
        await using var cluster = await PlainCluster.StartAsync(Orders);
        var victim = await cluster.Host.StartAdditionalSiloAsync();
        var buckets = Enumerable.Range(0, 200).Select(user => cluster.Client.GetTokenBucket("orders", $"{user}")).ToArray();
        await Task.WhenAll(buckets.Select(bucket => bucket.DecideAsync().AsTask()));

        var killing = cluster.Host.KillSiloAsync(victim);
        var decisions = await Task.WhenAll(buckets.Select(bucket => bucket.DecideAsync().AsTask()));
        await killing;

        Assert.All(decisions, decision => Assert.True(decision.IsAllowed));
    }

    [Fact]
    public async Task Decide_InAGrainOfASiloWithoutThrottle_StartsAnEngineThere()
    {
        await using var app = new ApplicationCluster(Orders);
        var host = await app.StartAsync(app.AddThrottle);
        var other = await app.StartAsync();
        RequestContext.Set(Orleans.Runtime.Placement.IPlacementDirector.PlacementHintKey, other.SiloAddress);

        Assert.Equal(1, await ApplicationCluster.GrainsOf(other).GetGrain<IShopGrain>(1).OrderIfAllowedAsync("orders"));
        RequestContext.Clear();
        await app.StopAsync(other);

        var usage = await ApplicationCluster.GrainsOf(host).GetGrain<IUsageGrain>(IUsageGrain.Key).GetAsync();
        Assert.Equal(1, usage.ToReport().Rows.Sum(row => row.Counts.Allowed));
    }
}
