using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>Expired work stays a dead letter once later work has overtaken it.</summary>
public sealed class ExpiredWorkTests
{
    [Fact]
    public async Task Crash_DuringTheNextDelivery_DoesNotReviveTheItemUnderALargerMaxAge()
    {
        var (setup, atDelivery) = (await CrashWithAnExpiredItemAsync(), new TaskCompletionSource<TestStorage>());
        var (first, next) = (new Worker(), new Worker());
        first.Answer = (_, _) =>
        {
            atDelivery.TrySetResult(setup.Storage.Copy());
            return new(WorkResult.Done);
        };
        await using (await ThrottleCluster.StartAsync(setup with { Processor = first }))
        {
            await Eventually.IsTrueAsync(() => atDelivery.Task.IsCompleted, "an item is delivered");
        }

        var storage = await atDelivery.Task;
        storage.Break((_, grain) => $"{grain.Type}" == "throttle-leaky-bucket" ? StorageFault.FailsBefore : StorageFault.None);
        await using var restarted = await ThrottleCluster.StartAsync(setup with { Storage = storage, Processor = next, Stop = new() });
        await restarted.EveryoneHasAsync((await restarted.Rules.ReplaceAsync([Mail(TimeSpan.FromHours(1))])).Version);
        storage.Break(null);

        await restarted.DeliverAsync(next, "1", id: "b");
        Assert.Equal(["b", "b"], [.. first.Of("1"), .. next.Of("1")]);
        Assert.Equal(["a"], await restarted.Queues.ListDeadLettersAsync("mail").Select(letter => letter.Item.Id).ToArrayAsync());
    }

    private static Rule Mail(TimeSpan maxAge) => LimitBy.Queue("mail", 20, "1/s", "user") with { Limit = new QueueSpec(20, Rate.Parse("1/s"), maxAge.Ticks) };

    /// <summary>Returns a cluster that starts when the item a has expired, and the item b behind it has not.</summary>
    private static async Task<ClusterSetup> CrashWithAnExpiredItemAsync()
    {
        var refusing = new Worker { Answer = (_, _) => new(WorkResult.Retry("not now", TimeSpan.FromSeconds(8))) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail(TimeSpan.FromSeconds(10))], Processor = refusing });
        Assert.True((await cluster.Queues.EnqueueAsync("mail", "1", new("a", default))).IsAccepted);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.True((await cluster.Queues.EnqueueAsync("mail", "1", new("b", default))).IsAccepted);
        return cluster.Setup with { Storage = cluster.Storage.Copy(), Start = cluster.Setup.Start.AddSeconds(12), Stop = new() };
    }
}
