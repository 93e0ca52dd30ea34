using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>Pauses with moves and crashes.</summary>
public sealed class StoredPauseTests
{
    private static readonly TimeSpan Ban = TimeSpan.FromSeconds(30);
    private static readonly Rule Rate = LimitBy.TokenBucket("calls", 10, "2/s", "host");
    private static readonly Rule Quota = LimitBy.FixedWindow("day", 1000, "1d", "host");
    private static readonly ThrottleRequest Call = new([("host", "api.test")]);

    [Theory]
    [InlineData(10, 20)]
    [InlineData(-3600, 30)]
    public async Task Pause_OfAStoredBucket_OutlastsACrashAndAClockThatWasSetBack(int laterSeconds, int leftSeconds)
    {
        ClusterSetup crashed;
        await using (var before = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Quota] }))
        {
            await before.Throttle.AcquireAsync(Call);
            await before.Throttle.PauseAsync(Call, Ban);
            crashed = before.Setup with { Storage = before.Storage.Copy(), Start = before.Time.GetUtcNow().AddSeconds(laterSeconds), Stop = new() };
        }

        await using var after = await ThrottleCluster.StartAsync(crashed);

        Assert.Equal(TimeSpan.FromSeconds(leftSeconds), (await after.Throttle.AcquireAsync(Call)).RetryAfter);
    }

    [Fact]
    public async Task Pause_InMemory_MovesWithItsRate()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = [Rate] });
        var waiting = Call with { MaxWait = TimeSpan.FromMinutes(1) };
        await cluster.PlaceAsync(cluster.Silos[0], "calls", "api.test");
        await cluster.Throttle.PauseAsync(Call, Ban);

        await cluster.MoveShardAsync(cluster.Silos[1], "calls", "api.test");

        Assert.Equal(Ban, (await cluster.Throttle.AcquireAsync(Call)).RetryAfter);
        await cluster.AdvanceAsync(Ban);
        await cluster.Throttle.ReserveAsync(waiting);
        Assert.Equal(TimeSpan.FromSeconds(0.5), (await cluster.Throttle.ReserveAsync(waiting)).Delay);
    }

    [Fact]
    public async Task Pause_OfWarmBuckets_StopsCallersOnEverySilo()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = [Rate with { Prefetch = Prefetch.Off }, Quota] });
        foreach (var throttle in cluster.Everywhere())
        {
            await throttle.AcquireAsync(Call);
        }

        await cluster.Throttle.PauseAsync(Call, Ban);

        foreach (var throttle in cluster.Everywhere())
        {
            Assert.Equal(Ban, (await throttle.AcquireAsync(Call)).RetryAfter);
            Assert.Equal(Ban, (await throttle.AcquireAsync(Call with { Rule = "calls" })).RetryAfter);
            Assert.Equal(Ban, (await throttle.AcquireAsync(Call with { Rule = "day" })).RetryAfter);
        }
    }
}
