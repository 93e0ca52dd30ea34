using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Waiting;

/// <summary>Silos that go while callers wait for buckets that live there.</summary>
public sealed class WaitingAtStopTests
{
    private static readonly ThrottleRequest Request = new([("user", "1")], 1, TimeSpan.FromSeconds(60));

    [Fact]
    public async Task Stopped_WhileCallersWaitForTheirInstants_EachGoesAtItsOwn()
    {
        await using var cluster = await StartAsync();
        var waiting = await WaitAsync(cluster);

        await LeaveAsync(cluster, isKilled: false);

        Assert.DoesNotContain(waiting, t => t.IsCompleted);
        for (var i = 0; i < 3; i++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.True((await waiting[i].WaitAsync(Patience.OfTest)).IsAllowed);
        }

        Assert.Equal(TimeSpan.FromSeconds(10), (await cluster.Throttle.AcquireAsync([("user", "1")])).RetryAfter);
    }

    // A caller goes at its instant where the dying silo could still tell it. The others join the new owner's line, in the order
    // in which they notice the loss, and the new owner gives what refilled since the loss.
    [Fact]
    public async Task Killed_WhileCallersWaitForTheirInstants_AtEveryInstantOneGoes()
    {
        await using var cluster = await StartAsync();
        var waiting = await WaitAsync(cluster);

        await LeaveAsync(cluster, isKilled: true);

        Assert.DoesNotContain(waiting, t => t.IsCompleted);
        while (waiting.Count > 0)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            await Task.WhenAny(waiting).WaitAsync(Patience.OfTest);
            var gone = waiting.FindAll(t => t.IsCompleted);
            Assert.All(await Task.WhenAll(gone), decision => Assert.True(decision.IsAllowed));
            waiting.RemoveAll(gone.Contains);
        }

        await cluster.Throttle.AcquireAsync([("user", "1")]);
        Assert.Equal(TimeSpan.FromSeconds(10), (await cluster.Throttle.AcquireAsync([("user", "1")])).RetryAfter);
    }

    [Fact]
    public async Task Stopped_WhileCallersStandInLine_TheyStandInLineElsewhere()
    {
        await using var cluster = await StartAsync();
        var held = await cluster.Throttle.AcquireAsync([("job", "1")]);
        var waiting = Enumerable.Range(0, 3).Select(_ =>
            cluster.Throttle.AcquireAsync(new([("job", "1")], 1, TimeSpan.FromMinutes(5))).AsTask()).ToList();
        await cluster.SettleAsync();

        await LeaveAsync(cluster, isKilled: false);
        await cluster.SettleAsync();

        Assert.DoesNotContain(waiting, t => t.IsCompleted);
        while (waiting.Count > 0)
        {
            Assert.True(await cluster.Throttle.EndLeaseAsync(held.Lease!));
            var next = await Task.WhenAny(waiting).WaitAsync(Patience.OfTest);
            waiting.Remove(next);
            held = await next;
            Assert.True(held.IsAllowed);
            await cluster.SettleAsync();
            Assert.DoesNotContain(waiting, t => t.IsCompleted);
        }
    }

    private static async Task<ThrottleCluster> StartAsync()
    {
        var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 3,
            Rules = [LimitBy.LeakyBucket("pace", 1, "1/10s", "user"), LimitBy.Concurrency("jobs", 1, "10m", "job")],
        });
        await cluster.PlaceAsync(cluster.Silos[2], "pace", "1");
        await cluster.PlaceAsync(cluster.Silos[2], "jobs", "1");
        return cluster;
    }

    private static async Task<List<Task<Decision>>> WaitAsync(ThrottleCluster cluster)
    {
        await cluster.Throttle.AcquireAsync([("user", "1")]);
        var waiting = new List<Task<Decision>>();
        for (var i = 0; i < 3; i++)
        {
            waiting.Add(cluster.Throttle.AcquireAsync(Request).AsTask());
            await cluster.SettleAsync();
        }

        return waiting;
    }

    private static Task LeaveAsync(ThrottleCluster cluster, bool isKilled) =>
        isKilled ? cluster.KillAsync(cluster.Silos[2]) : cluster.Host.StopSiloAsync(cluster.Silos[2]);
}
