using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Grains;
using Throttle.Grains.Queues;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>The record of a queue, when two activations believe that they own it.</summary>
public sealed class WorkStorageTests
{
    [Fact]
    public async Task Save_AnotherActivationHasWritten_FailsForEveryCallerAndKeepsTheRecord()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        var context = cluster.Silos[0].ServiceProvider.GetRequiredService<SiloContext>();
        var (stale, owner) = (new Owner(), new Owner());
        var storage = new WorkStorage(context, stale);
        await storage.ReadAsync();
        var record = new WorkStorage(context, owner);
        await record.ReadAsync();
        record.Touch();
        Assert.Null(await record.SaveAsync());

        // The second caller comes during the first write, and the third one after everything.
        storage.Touch();
        var (first, second) = (storage.SaveAsync(), storage.SaveAsync());

        Assert.NotNull(await first);
        Assert.NotNull(await second);
        Assert.NotNull(await storage.SaveAsync());
        Assert.Null(stale.Work);
        Assert.Equal("a", Assert.Single((await record.ReadAsync())!.Items).Id);
    }

    private sealed class Owner : IStoredWork
    {
        public Owner()
        {
            Work = new(new QueueSpec(10, Rate.Parse("1/s")));
            Work.Enqueue(new("a", default), new Slots(), now: 1);
        }

        public GrainId GrainId => GrainId.Create("queue", "a");

        public WorkQueue? Work { get; private set; }

        public bool IsInCluster => true;

        public bool MayPageLetters => true;

        public WorkListing? Listing => null;

        public void Forget(WorkStorage storage) => Work = null;
    }

    private sealed class Slots : IWorkSlots
    {
        public LimiterDecision Take(long now) => LimiterDecision.Allowed(10, 9, 0, 0, new Grant(1, now));

        public LimiterDecision Peek(long now) => Take(now);

        public void GiveBack(in Grant turn, long now)
        {
        }
    }
}
