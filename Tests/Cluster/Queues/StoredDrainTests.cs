using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Queues;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>Concurrent deliveries and dead letters, as far as they depend on storage.</summary>
[Trait("Category", "Exhaustive")]
public sealed class StoredDrainTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly Rule Mail = LimitBy.Queue("mail", 1_000, "1/s", "user");

    [Fact]
    public async Task Deliveries_WhoseEndsAreNotStored_KeepTheirPlaces()
    {
        var release = new TaskCompletionSource<WorkResult>();
        var worker = new Worker { Answer = (_, _) => new(release.Task) };
        var rule = Mail with { Deliver = new() { Concurrency = 3 } };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [rule], Processor = worker });
        await FillAsync(cluster, 0, 50, bytes: 0);
        await cluster.DeliverAsync(worker, "1", count: 3);

        cluster.Storage.Hold(StorageOperation.Write);
        release.SetResult(WorkResult.Done);
        await Eventually.IsTrueAsync(async () => (await cluster.Queues.InspectAsync("mail", "1")).Length == 47, "they have ended");
        cluster.Time.Advance(2 * Second);
        await cluster.Queues.CancelAsync("mail", "1", "unknown");

        Assert.True(await cluster.Queues.InspectAsync("mail", "1") is { Length: 47, Delivering: 0 });
        cluster.Storage.Release();
        await cluster.DeliverAsync(worker, "1", count: 50);
    }

    [Fact]
    public async Task OtherRule_ThatFailsOpen_LetsNothingPass()
    {
        var worker = new Worker();
        Rule[] rules = [Mail with { Deliver = new() { CountsAgainst = "daily" } }, LimitBy.FixedWindow("daily", 10, "1d")];
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = rules, Processor = worker });
        var daily = cluster.Bucket("daily").GetGrainId();
        var failures = 0;
        cluster.Storage.Break((_, grain) =>
        {
            Interlocked.Add(ref failures, grain == daily ? 1 : 0);
            return grain == daily ? StorageFault.FailsBefore : StorageFault.None;
        });

        await FillAsync(cluster, 0, 5, bytes: 0);
        await cluster.FollowTimersAsync(
            Deliveries.LongestPause,
            cluster.Storage.Changed,
            () => Volatile.Read(ref failures) >= 4,
            "the other rule has failed several times");

        Assert.Empty(worker.Of("1"));
        cluster.Storage.Break(null);
        await cluster.DeliverAsync(worker, "1", count: 5);
    }

    [Fact]
    public async Task DeadLetters_LeaveMemory_AndTheirRetryGoesOnAfterACrash()
    {
        var worker = new Worker { Answer = (_, _) => new(WorkResult.Failed("404")) };
        var setup = new ClusterSetup { Silos = 1, Rules = [Mail], Processor = worker };
        await using (var first = await ThrottleCluster.StartAsync(setup))
        {
            await FailAsync(first, worker, 160);
            Assert.InRange(MemoryOf(first), 0, 1_200_000);
            var newest = await first.Client.GetGrain<ILeakyBucketGrain>("mail/1").ListFailedAsync();
            Assert.Equal(Enumerable.Range(151, 9).Select(i => $"{i}"), newest.DeadLetters.Select(letter => letter.Id));
            await first.Rules.ReplaceAsync([Mail with { Deliver = new() { Paused = true } }]);
            Assert.Equal(160, await first.Queues.RetryDeadLettersAsync("mail", "1"));
            Assert.InRange(MemoryOf(first), WorkLimits.MaxBytes, 2 * WorkLimits.MaxBytes);
            worker = new();
            setup = new() { Silos = 1, Processor = worker, Storage = first.Storage.Copy(), Start = first.Time.GetUtcNow() };
        }

        await using var second = await ThrottleCluster.StartAsync(setup);
        await second.Rules.ReplaceAsync([Mail]);

        // The crash can fall between the writes of the bucket and of the work. The slots of the retry are lost then.
        await second.FollowTimersAsync(161 * Second, worker.Begun, () => worker.Of("1").Count > 0, "the retry goes on");
        await second.DeliverAsync(worker, "1", count: 160);
        Assert.Equal(Enumerable.Range(0, 160).Select(i => $"{i}"), worker.Of("1"));
    }

    [Fact]
    public async Task ParkedQueue_WhoseKeyIsActiveAgain_PassesItsItemsAndDeadLettersOn()
    {
        var rule = Mail with { Durability = Durability.Memory, Deliver = new() { Paused = true } };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [rule], Processor = new Worker() });
        await FillAsync(cluster, 0, 1, bytes: 0);
        var parked = new WorkRecord { Items = [new() { Id = "old" }], Failed = [new() { Id = "dead", FailedAtTicks = 1 }] };

        var queues = cluster.Silos[0].ServiceProvider.GetRequiredService<ParkedQueues>();
        queues.Add(cluster.Bucket("mail", "1").GetGrainId(), new(null, parked), Task.CompletedTask);

        await Eventually.IsTrueAsync(
            async () => await cluster.Queues.InspectAsync("mail", "1") is { Length: 2, HeadId: "old", Failed: 1 }, "the queue has both");
    }

    [Fact]
    public async Task RetryOfARule_WhenAKeyHasNoRoomAtFirst_AsksItAgain()
    {
        var worker = new Worker { Answer = (_, _) => new(WorkResult.Failed("404")) };
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [Mail],
            Processor = worker,
            Services = services => services.AddSingleton<IIncomingGrainCallFilter, NoRoomAtFirst>(),
        });
        await FailAsync(cluster, worker, 16);

        Assert.Equal(16, await cluster.Queues.RetryDeadLettersAsync("mail"));
    }

    private static long MemoryOf(ThrottleCluster cluster) => cluster.Silos[0].ServiceProvider.GetRequiredService<QueueMemory>().Bytes;

    private static async Task FailAsync(ThrottleCluster cluster, Worker worker, int count)
    {
        for (var made = 0; made < count; made += 16)
        {
            await FillAsync(cluster, made, 16, bytes: 60_000);
            await cluster.DeliverAsync(worker, "1", count: made + 16);
        }

        await Eventually.IsTrueAsync(async () => (await cluster.Queues.InspectAsync("mail", "1")).Failed == count, "all have failed");
    }

    private static async Task FillAsync(ThrottleCluster cluster, int first, int count, int bytes)
    {
        foreach (var id in Enumerable.Range(first, count))
        {
            Assert.True((await cluster.Queues.EnqueueAsync("mail", "1", new($"{id}", new byte[bytes]))).IsAccepted);
        }
    }

    private sealed class NoRoomAtFirst : IIncomingGrainCallFilter
    {
        private bool _hasRefused;

        public Task Invoke(IIncomingGrainCallContext context)
        {
            if (_hasRefused || context.MethodName != nameof(IBulkWorkGrain.EditAllAsync))
            {
                return context.Invoke();
            }

            _hasRefused = true;
            context.Result = new QueueReply { Outcome = WorkOutcome.Failed, Reason = Failure.Of(FailureReason.NoRoom).ToString() };
            return Task.CompletedTask;
        }
    }
}
