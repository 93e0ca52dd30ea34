using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Queues;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>The queues of a silo stay within its memory, however much work there is.</summary>
[Trait("Category", "Exhaustive")]
public sealed class QueueMemoryTests
{
    private const int MaxBytes = 1_000_000;
    private const int Keys = 30;
    private static readonly Rule Mail = LimitBy.Queue("mail", 20, "1/s", "user");
    private static readonly Rule Sms = LimitBy.Queue("sms", 20, "1/s", "user");

    [Theory]
    [InlineData(Durability.Persisted)]
    [InlineData(Durability.Memory)]
    public async Task Enqueue_BeyondTheBound_IsRefusedUntilWorkIsDelivered_AndOtherRulesGoOn(Durability durability)
    {
        var release = new TaskCompletionSource<WorkResult>();
        var worker = new Worker { Answer = (_, _) => new(release.Task) };
        await using var cluster = await ThrottleCluster.StartAsync(Small(worker) with { Rules = [Mail with { Durability = durability }, Sms] });

        var answers = new List<WorkAnswerStatus>();
        for (var key = 0; key < 200; key++)
        {
            answers.Add((await EnqueueAsync(cluster, key, "a")).Status);
        }

        Assert.Equal([.. Enumerable.Repeat(WorkAnswerStatus.Queued, 14), .. Enumerable.Repeat(WorkAnswerStatus.Full, 186)], answers);
        Assert.InRange(MemoryOf(cluster).Bytes, 0, MaxBytes * 3 / 2);
        Assert.Equal(WorkAnswerStatus.Duplicate, (await EnqueueAsync(cluster, 0, "a")).Status);
        Assert.True((await cluster.Queues.EnqueueAsync("sms", "other", new("a", new byte[60_000]))).IsAccepted);
        await Eventually.IsTrueAsync(() => !cluster.Host.TryGetGrainContext(cluster.Bucket("mail", "14").GetGrainId(), out _), "an idle queue has left");
        release.SetResult(WorkResult.Done);
        await Eventually.IsTrueAsync(async () => (await EnqueueAsync(cluster, 199, "a")).IsAccepted, "delivered work has made room");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Start_OnABacklogLargerThanTheBound_DeliversAllInOrderWithinTheBound(short silos)
    {
        var (storage, worker, most) = (await StoreBacklogAsync(), new Worker(), 0L);
        await using var cluster = await ThrottleCluster.StartAsync(Small(worker) with { Silos = silos, Storage = storage });

        // Calls about sleeping queues are answered, too.
        for (var key = 0; key < Keys; key++)
        {
            Assert.InRange((await cluster.Queues.InspectAsync("mail", $"{key}")).Length, 2, 3);
        }

        await cluster.FollowTimersAsync(
            Deliveries.LongestPause,
            worker.Begun,
            () =>
            {
                most = Math.Max(most, MemoryOf(cluster).Bytes);
                return Enumerable.Range(0, Keys).All(key => worker.Of($"{key}").Count >= 3);
            },
            "everything is delivered without anybody asking");

        Assert.All(Enumerable.Range(0, Keys), key => Assert.Equal(["0", "1", "2"], worker.Of($"{key}")));
        Assert.InRange(most, MaxBytes / 2, 2 * MaxBytes);
    }

    [Theory]
    [InlineData(Durability.Persisted, Durability.Memory)]
    [InlineData(Durability.Memory, Durability.Persisted)]
    public async Task Enqueue_OfADeliveredId_AfterAFloodOfOtherKeys_IsADuplicate(Durability ofFlood, Durability ofItem)
    {
        var worker = new Worker();
        Rule[] rules = [Mail with { Durability = ofItem }, Sms with { Durability = ofFlood }];
        await using var cluster = await ThrottleCluster.StartAsync(Small(worker) with { Rules = rules });
        await EnqueueAsync(cluster, 0, "a");
        await cluster.DeliverAsync(worker, "0", id: "a");

        for (var key = 0; key < 150; key++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            Assert.True((await cluster.Queues.EnqueueAsync("sms", $"other-{key}", new("a", default))).IsAccepted);
        }

        await cluster.SettleAsync();
        Assert.Equal(WorkAnswerStatus.Duplicate, (await EnqueueAsync(cluster, 0, "a")).Status);
        Assert.InRange(MemoryOf(cluster).Bytes, 0, MaxBytes * 3 / 4);
    }

    [Fact]
    public async Task Read_WhileLeavingQueuesTakeAllTheRoom_WaitsForThem()
    {
        await using var cluster = await ThrottleCluster.StartAsync(Small(new()));
        var (memory, queue, left) = (MemoryOf(cluster), new ResidentQueue(("mail", "1"), _ => { }), new TaskCompletionSource());
        memory.Count(queue, QueueState.Stored, 2 * MaxBytes, hasDeadLetters: false);
        await Assert.ThrowsAsync<FailureException>(() => memory.ReadAsync("mail", () => Task.CompletedTask));

        memory.NoteLeaving(left.Task);
        var reading = memory.ReadAsync("mail", () => Task.CompletedTask);
        Assert.False(reading.IsCompleted);

        memory.Count(queue, QueueState.Absent, 0, hasDeadLetters: false);
        left.SetResult();
        await reading;
    }

    [Fact]
    public async Task Queues_ThatMustWaitLong_GiveWayToThoseThatSleep_WhileNewWorkOfTheirRuleIsRefused()
    {
        var worker = new Worker { Answer = (_, _) => new(WorkResult.Retry("later", TimeSpan.FromDays(100))) };
        await using var cluster = await ThrottleCluster.StartAsync(Small(worker) with { Storage = await StoreBacklogAsync(keys: 10) });

        for (var key = 0; key < 10; key++)
        {
            await cluster.DeliverAsync(worker, $"{key}", id: "0");
        }

        Assert.All(Enumerable.Range(0, 10), key => Assert.Equal(["0"], worker.Of($"{key}")));
        Assert.Equal(WorkAnswerStatus.Full, (await EnqueueAsync(cluster, 99, "a")).Status);
        Assert.True((await cluster.Queues.EnqueueAsync("sms", "other", new("a", default))).IsAccepted);
    }

    private static ClusterSetup Small(Worker worker) =>
        new() { Silos = 1, Rules = [Mail, Sms], Processor = worker, Buckets = options => options.MaxQueuedBytes = MaxBytes };

    private static QueueMemory MemoryOf(ThrottleCluster cluster) => cluster.Silos[0].ServiceProvider.GetRequiredService<QueueMemory>();

    private static ValueTask<WorkAnswer> EnqueueAsync(ThrottleCluster cluster, int key, string id) =>
        cluster.Queues.EnqueueAsync("mail", $"{key}", new(id, new byte[60_000]));

    /// <summary>Returns the storage of a crashed cluster that has delivered nothing.</summary>
    private static async Task<TestStorage> StoreBacklogAsync(int keys = Keys)
    {
        var refusing = new Worker { Answer = (_, _) => new(WorkResult.Retry("not here")) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail, Sms], Processor = refusing });
        for (var item = 0; item < 3 * keys; item++)
        {
            Assert.True((await EnqueueAsync(cluster, item / 3, $"{item % 3}")).IsAccepted);
        }

        await cluster.SettleAsync();
        return cluster.Storage.Copy();
    }
}
