using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Queues;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>A long queue is stored on pages, so that an item costs the same at any depth.</summary>
[Trait("Category", "Exhaustive")]
public sealed class WorkPagesTests
{
    private static readonly Rule Mail = LimitBy.Queue("mail", 10_000, "3/s", "user");

    [Fact]
    public async Task AnySteps_WithFailingWrites_AreReadBackAsTheyWere_AndLeaveNoPageBehind()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        var context = cluster.Silos[0].ServiceProvider.GetRequiredService<SiloContext>();
        for (var seed = 0; seed < 20; seed++)
        {
            var (random, owner) = (new Random(seed), new Owner($"{seed}"));
            var storage = new WorkStorage(context, owner);
            await storage.ReadAsync();
            for (var step = 0; step < 60; step++)
            {
                owner.Change(random);
                var fault = random.Next(8) switch { 0 => StorageFault.FailsBefore, 1 => StorageFault.FailsAfter, _ => StorageFault.None };
                await SaveAsync(fault);
                await SaveAsync(StorageFault.None);

                var (saved, read) = (owner.Work.Save(), await new WorkStorage(context, owner).ReadAsync() ?? new());
                Assert.True(saved.Items.Select(Show).SequenceEqual(read.Items.Select(Show)) && saved.Slots.SequenceEqual(read.Slots), $"Seed {seed}, step {step}.");
            }

            Assert.Null(await storage.ClearAsync() ?? await storage.WaitForDeletionsAsync());
            Assert.False(cluster.Storage.Holds(owner.GrainId));

            async Task SaveAsync(StorageFault fault)
            {
                cluster.Storage.Break((operation, grain) => operation == StorageOperation.Write && grain == owner.GrainId ? fault : StorageFault.None);
                storage.Touch();
                Assert.True(await storage.SaveAsync() is null || fault != StorageFault.None);
                await storage.WaitForDeletionsAsync();
            }
        }

        static (string, int, int) Show(WorkItem item) => (item.Id, item.Payload.Length, item.Attempts);
    }

    [Fact]
    public async Task Item_AtADepthOfTenThousand_WritesNoMoreThanTwoPages()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        var (context, owner) = (cluster.Silos[0].ServiceProvider.GetRequiredService<SiloContext>(), new Owner("deep"));
        var storage = new WorkStorage(context, owner);
        await storage.ReadAsync();
        Assert.All(Enumerable.Range(0, 9_990), _ => Assert.True(owner.Enqueue(20)));
        storage.Touch();
        await storage.SaveAsync();
        var before = cluster.Storage.BytesWritten;

        for (var i = 0; i < 100; i++)
        {
            Assert.True(owner.Enqueue(20));
            owner.Try(WorkResult.Done);
            storage.Touch();
            Assert.Null(await storage.SaveAsync());
        }

        Assert.InRange((cluster.Storage.BytesWritten - before) / 100, 1, 2 * WorkPages.PageBytes);
    }

    private sealed class Owner(string key) : IStoredWork, IWorkSlots
    {
        private readonly Bucket _bucket = Bucket.Create(Mail.Limit, 1);
        private long _now = new DateTime(2100, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks;
        private int _made;

        public GrainId GrainId => GrainId.Create("queue", key);

        public WorkQueue Work { get; } = new((QueueSpec)Mail.Limit);

        public bool IsInCluster => true;

        public bool MayPageLetters => true;

        public WorkListing? Listing => null;

        public bool Enqueue(int bytes) => Work.Enqueue(new($"{_made++}", new byte[bytes]), this, _now).IsAccepted;

        public void Try(WorkResult result)
        {
            while (Work.Length > 0 && Work.Next(this, _now) is null)
            {
                _now = Work.WakeAt;
            }

            if (Work.IsDelivering)
            {
                Work.End(result, 3, 1, _now);
            }
        }

        public void Change(Random random)
        {
            var kind = random.Next(6);
            for (var count = random.Next(1, 20); count > 0; count--)
            {
                if (kind < 3)
                {
                    Enqueue(random.Next(10) == 0 ? 20_000 : random.Next(1_500));
                }
                else if (kind == 3 && Work.Length > 0)
                {
                    Work.Cancel(Work.Line[random.Next(Work.Length)].Id, this, _now);
                }
                else if (kind == 4 && Work.FailedCount > 0)
                {
                    Work.PutBack(Work.ListFailed()[0].Id, this, _now);
                }
                else
                {
                    Try(random.Next(2) == 0 ? WorkResult.Done : WorkResult.Retry("busy"));
                }
            }
        }

        public void Forget(WorkStorage storage) => throw new NotSupportedException();

        public LimiterDecision Take(long now) => _bucket.Acquire(1, now, Ticks.Never);

        public LimiterDecision Peek(long now) => _bucket.Peek(1, now, Ticks.Never);

        public void GiveBack(in Grant slot, long now) => _bucket.Return(slot, now);
    }
}
