using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>Work handed over to the grains of a cluster.</summary>
public sealed class QueueTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly Rule Mail = LimitBy.Queue("mail", 20, "1/s", "user") with { Deliver = new() { Attempts = 2 } };
    private static readonly Rule Fleeting = LimitBy.Queue("fleeting", 20, "1/s", "user") with { Durability = Durability.Memory };

    private readonly Worker _worker = new();
    private ThrottleCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await StartAsync(new TestStorage());

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Work_OfARenamedAndPurgedRule_IsStillDeliveredInOrder()
    {
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("0"));
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("1"));
        await GotAsync("1", 1);

        await _cluster.Rules.ReplaceAsync([Mail with { Id = "post", Buckets = "mail" }]);
        await _cluster.Queues.EnqueueAsync("post", "1", Work("2"));
        await _cluster.EveryoneHasAsync((await _cluster.Rules.PurgeAsync("post")).Version);

        // The purged bucket has a slot free, so the second item goes at once.
        await GotAsync("1", 2);
        await _cluster.ArmedAsync(_cluster.Time.GetUtcNow().UtcTicks + Ticks.PerSecond);
        await _cluster.AdvanceAsync(Second);
        await GotAsync("1", 3);

        Assert.Equal(["0", "1", "2"], _worker.Of("1"));
    }

    [Fact]
    public async Task Enqueue_FromEverywhere_IsDeliveredInOrderAtItsTurn()
    {
        var all = _cluster.Silos.Select(QueuesOf).Append(_cluster.Queues).ToArray();
        var start = _cluster.Time.GetUtcNow().UtcTicks;
        for (var i = 0; i < 6; i++)
        {
            var answer = await all[i % all.Length].EnqueueAsync("mail", "1", Work($"{i}"));
            Assert.Equal(WorkAnswerStatus.Queued, answer.Status);
            Assert.Equal(i * Second, Ticks.ToTimeSpan(answer.Receipt.DueAt - answer.Receipt.EnqueuedAt));
        }

        await GotAsync("1", 1);
        for (var i = 2; i <= 6; i++)
        {
            await _cluster.ArmedAsync(start + ((i - 1) * Ticks.PerSecond));
            await _cluster.AdvanceAsync(Second - TimeSpan.FromTicks(1));
            Assert.Equal(i - 1, _worker.Of("1").Count);
            await _cluster.AdvanceAsync(TimeSpan.FromTicks(1));
            await GotAsync("1", i);
        }

        Assert.Equal(["0", "1", "2", "3", "4", "5"], _worker.Of("1"));
        await EmptyAsync("mail", "1");
    }

    [Fact]
    public async Task Enqueue_SameId_GetsTheFirstAnswerFromWhereverItIsAsked()
    {
        var first = await _cluster.Queues.EnqueueAsync("mail", "1", Work("a"));
        await GotAsync("1", 1);
        await EmptyAsync("mail", "1");
        await _cluster.AdvanceAsync(3 * Second);

        var again = await QueuesOf(_cluster.Silos[1]).EnqueueAsync("mail", "1", Work("a"));

        Assert.Equal((WorkAnswerStatus.Duplicate, first.Receipt), (again.Status, again.Receipt));
        Assert.Single(_worker.Of("1"));
    }

    [Fact]
    public async Task Enqueue_WithCallersThatWaitAndReserve_GoInOneLine()
    {
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("a"));
        await GotAsync("1", 1);
        var reserved = await _cluster.Throttle.ReserveAsync(new([("user", "1")], 1, TimeSpan.FromMinutes(1)));
        var answer = await _cluster.Queues.EnqueueAsync("mail", "1", Work("b"));

        Assert.Equal(Second, reserved.Delay);
        Assert.Equal(2 * Second, Ticks.ToTimeSpan(answer.Receipt.DueAt - answer.Receipt.EnqueuedAt));
    }

    [Fact]
    public async Task Grain_AskedDirectly_AnswersTheSame()
    {
        var grain = _cluster.Client.GetGrain<ILeakyBucketGrain>("mail/1");

        var reply = await grain.EnqueueAsync(new("a", [1, 2, 3]));
        await GotAsync("1", 1);
        await EmptyAsync("mail", "1");

        Assert.Equal(WorkOutcome.Queued, reply.Outcome);
        Assert.Equal(WorkOutcome.Unknown, (await grain.CancelAsync("a")).Outcome);
        Assert.Equal((WorkOutcome.Done, 0), ((await grain.InspectQueueAsync()).Outcome, (await grain.InspectQueueAsync()).Length));
        await Assert.ThrowsAsync<ArgumentException>(async () => await grain.EnqueueAsync(new("", [])));
        await Assert.ThrowsAsync<ArgumentException>(async () => await _cluster.Client.GetGrain<ILeakyBucketGrain>("none/1").EnqueueAsync(new("a", [])));
    }

    [Fact]
    public async Task Edits_CancelFailPutBackAndRemove()
    {
        _worker.Answer = (delivery, _) => new(delivery.Work.Id == "good" ? WorkResult.Done : WorkResult.Failed("no"));
        foreach (var id in new[] { "bad", "unwanted", "worse", "good" })
        {
            await _cluster.Queues.EnqueueAsync("mail", "1", Work(id));
        }

        await GotAsync("1", 1);
        Assert.Equal(WorkEdit.Done, await _cluster.Queues.CancelAsync("mail", "1", "unwanted"));
        Assert.Equal(WorkEdit.Unknown, await _cluster.Queues.CancelAsync("mail", "1", "unwanted"));
        await DrainAsync("mail", "1", deliveries: 3);
        Assert.Equal(["bad", "worse", "good"], _worker.Of("1"));

        var failed = await QueuesOf(_cluster.Silos[1]).ListFailedAsync("mail", "1");
        Assert.Equal([("bad", "no", "payload of bad"), ("worse", "no", "payload of worse")],
            failed.Select(f => (f.Id, f.LastError!, Encoding.UTF8.GetString(f.Payload.Span))));

        Assert.Equal(WorkAnswerStatus.DeadLetter, (await _cluster.Queues.EnqueueAsync("mail", "1", Work("bad"))).Status);
        Assert.False((await _cluster.Client.GetLeakyBucket("mail", "1").EnqueueAsync("bad", "again")).IsAccepted);

        _worker.Answer = (_, _) => new(WorkResult.Done);
        Assert.Equal(WorkEdit.Done, await _cluster.Queues.PutBackAsync("mail", "1", "bad"));
        Assert.Equal(WorkEdit.Done, await _cluster.Queues.RemoveFailedAsync("mail", "1", "worse"));
        Assert.Equal(WorkEdit.Unknown, await _cluster.Queues.PutBackAsync("mail", "1", "worse"));
        await DrainAsync("mail", "1", deliveries: 4);
        Assert.Equal(["bad", "worse", "good", "bad"], _worker.Of("1"));
        Assert.Empty(await _cluster.Queues.ListFailedAsync("mail", "1"));
    }

    [Fact]
    public async Task Retry_KeepsItsPlaceAndFailsForGoodAfterTheAttempts()
    {
        _worker.Answer = (delivery, _) => new(delivery.Work.Id == "0" ? WorkResult.Retry("busy") : WorkResult.Done);
        await FillAsync("mail", "1", 3);

        await DrainAsync("mail", "1", deliveries: 4);

        Assert.Equal(["0", "0", "1", "2"], _worker.Of("1"));
        Assert.Equal("busy", Assert.Single(await _cluster.Queues.ListFailedAsync("mail", "1")).LastError);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Kill_OfTheOwner_EverythingIsDeliveredInOrderWithoutAnybodyAsking(bool isDelivering)
    {
        var victim = _cluster.Silos[^1];
        await _cluster.PlaceAsync(victim, "mail", "1");
        var held = new TaskCompletionSource();
        if (isDelivering)
        {
            // It is delivered, and its silo dies before anybody hears of it.
            _worker.Answer = async (_, _) =>
            {
                await held.Task;
                return WorkResult.Done;
            };
        }

        await FillAsync("mail", "1", 5);
        await GotAsync("1", 1);
        if (!isDelivering)
        {
            await LengthAsync("mail", "1", 4);
        }

        await _cluster.CrashAsync(victim);
        _worker.Answer = (_, _) => new(WorkResult.Done);
        held.SetResult();
        await _cluster.DeliverAsync(_worker, "1", id: "4");

        Assert.Equal(["0", "1", "2", "3", "4"], _worker.Of("1").Distinct());
        Assert.Equal(_worker.Of("1").Order(StringComparer.Ordinal), _worker.Of("1"));
        await EmptyAsync("mail", "1");
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Kill_OfTheOwner_WorkInMemoryIsLostAndTheQueueGoesOn()
    {
        var victim = _cluster.Silos[^1];
        await _cluster.PlaceAsync(victim, "fleeting", "1");
        await FillAsync("fleeting", "1", 3);
        await GotAsync("1", 1);

        await _cluster.KillAsync(victim);
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(0, (await _cluster.Queues.InspectAsync("fleeting", "1")).Length);
        Assert.True((await _cluster.Queues.EnqueueAsync("fleeting", "1", Work("more"))).IsAccepted);
        await _cluster.DeliverAsync(_worker, "1", id: "more");
        Assert.Equal(["0", "more"], _worker.Of("1"));
    }

    [Theory]
    [InlineData("mail")]
    [InlineData("fleeting")]
    public async Task Stop_OfTheOwner_NothingIsLostOrDoubled(string rule)
    {
        var leaving = _cluster.Silos[^1];
        await _cluster.PlaceAsync(leaving, rule, "1");
        await FillAsync(rule, "1", 5);
        await GotAsync("1", 1);
        await LengthAsync(rule, "1", 4);

        await _cluster.Host.StopSiloAsync(leaving);
        await _cluster.DeliverAsync(_worker, "1", count: 5);

        Assert.Equal(["0", "1", "2", "3", "4"], _worker.Of("1"));
        await EmptyAsync(rule, "1");
    }

    [Fact]
    public async Task Restart_OfTheWholeCluster_GoesOnWithoutAnybodyAsking()
    {
        for (var key = 0; key < 20; key++)
        {
            await FillAsync("mail", $"{key}", 3);
            await GotAsync($"{key}", 1);
            await LengthAsync("mail", $"{key}", 2);
        }

        var (storage, now) = (_cluster.Storage, _cluster.Time.GetUtcNow());
        foreach (var silo in _cluster.Silos.ToArray())
        {
            await _cluster.CrashAsync(silo);
        }

        await _cluster.DisposeAsync();
        _cluster = await StartAsync(storage, now);
        for (var key = 0; key < 20; key++)
        {
            await _cluster.DeliverAsync(_worker, $"{key}", count: 3);
        }

        Assert.All(Enumerable.Range(0, 20), key => Assert.Equal(["0", "1", "2"], _worker.Of($"{key}")));
    }

    [Fact]
    public async Task Enqueue_StorageFails_IsNotAcknowledgedAndMayBeRepeated()
    {
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("a"));
        await GotAsync("1", 1);
        await EmptyAsync("mail", "1");
        _cluster.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.FailsBefore : StorageFault.None);

        var answer = await _cluster.Queues.EnqueueAsync("mail", "1", Work("b"));

        Assert.Equal(WorkAnswerStatus.Failed, answer.Status);
        Assert.Contains("The storage failed", answer.Reason, StringComparison.Ordinal);
        _cluster.Storage.Break(null);
        Assert.Equal(WorkAnswerStatus.Queued, (await _cluster.Queues.EnqueueAsync("mail", "1", Work("b"))).Status);
        await _cluster.DeliverAsync(_worker, "1", id: "b");
        Assert.Equal(["a", "b"], _worker.Of("1"));
    }

    [Fact]
    public async Task Enqueue_RepeatedBeforeTheFirstCallFails_IsDeliveredIfTheSecondCallIsAcknowledged()
    {
        await FillAsync("mail", "1", 2);
        await GotAsync("1", 1);
        await LengthAsync("mail", "1", 1);

        // Answered once storage has everything so far. So the next write is that of the first call.
        Assert.Equal(WorkAnswerStatus.Duplicate, (await _cluster.Queues.EnqueueAsync("mail", "1", Work("0"))).Status);
        var (queue, writes) = (_cluster.Client.GetGrain<ILeakyBucketGrain>("mail/1"), 0);
        _cluster.Storage.Hold(StorageOperation.Write);

        // Only the first write fails. The second call needs another one.
        _cluster.Storage.Break((operation, grain) =>
            operation == StorageOperation.Write && grain == queue.GetGrainId() && Interlocked.Increment(ref writes) == 1 ? StorageFault.FailsBefore : StorageFault.None);
        var first = await _cluster.Calls.ArriveAsync(nameof(queue.EnqueueAsync), () => _cluster.Queues.EnqueueAsync("mail", "1", Work("a")));
        await Eventually.IsTrueAsync(() => _cluster.Storage.Waiting > 0, "the first call waits for storage");
        var second = await _cluster.Calls.ArriveAsync(nameof(queue.EnqueueAsync), () => _cluster.Queues.EnqueueAsync("mail", "1", Work("a")));

        _cluster.Storage.Release();

        Assert.Equal((WorkAnswerStatus.Failed, WorkAnswerStatus.Duplicate), ((await first).Status, (await second).Status));
        await DrainAsync("mail", "1", deliveries: 3);
        Assert.Equal(["0", "1", "a"], _worker.Of("1"));
    }

    [Fact]
    public async Task Deliver_StorageFailsAfterwards_NothingMoreIsDeliveredUntilItWorks()
    {
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("a"));
        await GotAsync("1", 1);
        await EmptyAsync("mail", "1");
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("b"));
        await _cluster.Queues.EnqueueAsync("mail", "1", Work("c"));
        _cluster.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.FailsBefore : StorageFault.None);

        await _cluster.AdvanceAsync(Second);
        await GotAsync("1", 2);
        for (var i = 0; i < 20; i++)
        {
            await _cluster.AdvanceAsync(Second);
        }

        Assert.Equal(["a", "b"], _worker.Of("1"));
        _cluster.Storage.Break(null);
        await _cluster.DeliverAsync(_worker, "1", count: 3);
        Assert.Equal(["a", "b", "c"], _worker.Of("1"));
    }

    /// <summary>Of the bucket's record, or of the work's.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Deliver_SomebodyElseHasWritten_GoesOnFromWhatIsStored(int which)
    {
        await FillAsync("mail", "1", 3);
        await GotAsync("1", 1);
        await LengthAsync("mail", "1", 2);
        var broken = 0;
        _cluster.Storage.Break((operation, _) =>
            operation == StorageOperation.Write && Interlocked.Increment(ref broken) == which ? StorageFault.Conflict : StorageFault.None);

        await _cluster.DeliverAsync(_worker, "1", id: "2");
        await _cluster.Storage.Changed.UntilAsync(() => Volatile.Read(ref broken) >= which, "a write conflicts");

        Assert.Equal(["0", "1", "2"], _worker.Of("1").Distinct());
        Assert.InRange(Volatile.Read(ref broken), which, int.MaxValue);
    }

    [Theory]
    [InlineData("10/s", "1/m", Durability.Auto)]
    [InlineData("1/m", "10/s", Durability.Auto)]
    [InlineData("1/m", "10/s", Durability.Memory)]
    public async Task Rules_AnotherDrain_AppliesToTheBacklog(string before, string after, Durability durability)
    {
        await ReplaceAsync(LimitBy.Queue("mail", 20, before, "user") with { Durability = durability });
        await FillAsync("mail", "1", 20);
        await LengthAsync("mail", "1", 19);

        await ReplaceAsync(LimitBy.Queue("mail", 20, after, "user") with { Durability = durability });

        var interval = Core.Limiters.Rate.Parse(after).TicksFor(1);
        for (var length = 18; length > 15; length--)
        {
            await Eventually.IsTrueAsync(
                async () => (await _cluster.Queues.InspectAsync("mail", "1")).NextDeliveryTicks == interval, "the next item is due in one interval");
            await _cluster.AdvanceAsync(TimeSpan.FromTicks(interval));
            await LengthAsync("mail", "1", length);
        }
    }

    [Fact]
    public async Task Rules_GoneOffAndBack_KeepTheWork()
    {
        await FillAsync("mail", "1", 3);
        await FillAsync("fleeting", "2", 3);
        await GotAsync("1", 1);
        await GotAsync("2", 1);
        await LengthAsync("mail", "1", 2);
        await LengthAsync("fleeting", "2", 2);

        await ReplaceAsync(LimitBy.TokenBucket("other", 1, "1/s"));
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(WorkQueueFault.NoRule, (await ThrowsAsync("mail")).Fault);
        await ReplaceAsync(LimitBy.TokenBucket("mail", 1, "1/s", "user"), Fleeting with { Mode = RuleMode.Off });
        Assert.Equal(WorkQueueFault.NoQueue, (await ThrowsAsync("mail")).Fault);
        Assert.Equal(WorkQueueFault.IsOff, (await ThrowsAsync("fleeting")).Fault);
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((1, 1), (_worker.Of("1").Count, _worker.Of("2").Count));

        await ReplaceAsync(Mail, Fleeting);
        await _cluster.DeliverAsync(_worker, "1", count: 3);
        await _cluster.DeliverAsync(_worker, "2", count: 3);
        Assert.Equal(["0", "1", "2"], _worker.Of("1"));
        Assert.Equal(["0", "1", "2"], _worker.Of("2"));
    }

    [Fact]
    public async Task Stop_OfTheOwnerWhileTheRuleIsGone_KeepsWorkInMemory()
    {
        var leaving = _cluster.Silos[^1];
        await _cluster.PlaceAsync(leaving, "fleeting", "1");
        await FillAsync("fleeting", "1", 3);
        await LengthAsync("fleeting", "1", 2);
        await ReplaceAsync(Mail);

        await _cluster.Host.StopSiloAsync(leaving);
        await _cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
        await ReplaceAsync(Mail, Fleeting);

        await _cluster.DeliverAsync(_worker, "1", count: 3);
        Assert.Equal(["0", "1", "2"], _worker.Of("1"));
    }

    [Fact]
    public async Task StoredQueue_WhoseRuleIsGone_CanBeCollected()
    {
        await FillAsync("mail", "1", 3);
        await LengthAsync("mail", "1", 2);
        var queue = _cluster.Bucket("mail", "1").GetGrainId();

        await ReplaceAsync(Fleeting);

        await Eventually.IsTrueAsync(
            async () =>
            {
                await _cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
                return !_cluster.Host.TryGetGrainContext(queue, out _);
            },
            "the queue has left memory");
    }

    /// <summary>The rule goes away, so that the queue leaves memory, and comes back with another durability.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rule_ThatMovesToMemoryWhileItsQueueIsOnlyStored_KeepsTheWorkAndTheDeadLetters(bool isPersistedAgain)
    {
        _worker.Answer = (delivery, _) => new(delivery.Work.Id == "0" ? WorkResult.Failed("no") : WorkResult.Done);
        await FillAsync("mail", "1", 3);
        await FillAsync("mail", "2", 1);
        await LengthAsync("mail", "1", 2);
        await EmptyAsync("mail", "2");
        await _cluster.SettleAsync();
        await ReplaceAsync(Fleeting);
        await _cluster.EndBucketsAsync();

        await ReplaceAsync(Mail with { Durability = Durability.Memory });
        await _cluster.Queues.EnqueueAsync("mail", "2", Work("new"));
        await _cluster.DeliverAsync(_worker, "1", count: 3);
        await (isPersistedAgain ? ReplaceAsync(Mail) : Task.CompletedTask);

        Assert.Equal(["0", "1", "2"], _worker.Of("1"));
        Assert.Equal("0", Assert.Single(await _cluster.Queues.ListFailedAsync("mail", "1")).Id);
        Assert.Equal("0", Assert.Single(await _cluster.Queues.ListFailedAsync("mail", "2")).Id);
    }

    [Fact]
    public async Task Timer_ThatOvertakesTheNotificationOfAnEdit_DeliversNothingUnderTheOldRule()
    {
        await FillAsync("fleeting", "1", 2);
        await LengthAsync("fleeting", "1", 1);
        await _cluster.ArmedAsync(_cluster.Time.GetUtcNow().UtcTicks + Ticks.PerSecond);
        var grain = _cluster.Client.GetLeakyBucket("fleeting", "1");
        var scheduler = await _cluster.CatchUpAsync(grain);
        using var edited = new ManualResetEventSlim();

        // While the grain is busy, its timer fires, and then the edit reaches its silo.
        var busy = Task.Factory.StartNew(() => edited.Wait(Patience.OfTest), CancellationToken.None, TaskCreationOptions.None, scheduler);
        _cluster.Time.Advance(Second);
        await ReplaceAsync(Fleeting with { Mode = RuleMode.Off });
        edited.Set();

        Assert.True(await busy);
        await Eventually.IsTrueAsync(async () => await _cluster.CountTimersAsync(grain) == 0, "the queue has stopped");
        Assert.Equal(["0"], _worker.Of("1"));
    }

    [Fact]
    public async Task Advance_WhileATickWaitsForItsGrain_MovesTheClockOnlyAfterIt()
    {
        await FillAsync("fleeting", "1", 2);
        await LengthAsync("fleeting", "1", 1);
        var dueAt = _cluster.Time.GetUtcNow() + Second;
        await _cluster.ArmedAsync(dueAt.UtcTicks);
        var scheduler = await _cluster.CatchUpAsync(_cluster.Bucket("fleeting", "1"));
        using var free = new ManualResetEventSlim();
        var busy = Task.Factory.StartNew(
            () => free.Wait(Patience.OfTest), CancellationToken.None, TaskCreationOptions.None, scheduler);
        _cluster.Time.Advance(Second);
        await _cluster.SettleAsync();

        var advancing = _cluster.AdvanceAsync(Second);
        var meanwhile = _cluster.Time.GetUtcNow();
        free.Set();
        await Task.WhenAll(busy, advancing);

        Assert.Equal(dueAt, meanwhile);
        Assert.Equal(dueAt + Second, _cluster.Time.GetUtcNow());
    }

    [Fact]
    public async Task Enqueue_NobodyDoesTheWork_SaysSo()
    {
        _worker.IsWilling = false;

        Assert.Equal(WorkQueueFault.NoProcessor, (await ThrowsAsync("mail")).Fault);
        Assert.Equal(0, (await _cluster.Queues.InspectAsync("mail", "1")).Length);
    }

    [Fact]
    public async Task Load_ManyKeysWithASiloKilled_EachInOrderOneAtATime()
    {
        const int Keys = 30;
        var random = new Random(5);
        _worker.Answer = async (_, _) =>
        {
            await Task.Yield();
            return WorkResult.Done;
        };
        for (var i = 0; i < 8; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, Keys).Select(key => UntilAcceptedAsync($"{key}", $"{i}")));
            await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(random.Next(1500)));
            if (i == 4)
            {
                await _cluster.CrashAsync(_cluster.Silos[^1]);
            }
        }

        for (var key = 0; key < Keys; key++)
        {
            await _cluster.DeliverAsync(_worker, $"{key}", id: "7");
        }

        Assert.All(Enumerable.Range(0, Keys), key =>
        {
            Assert.Equal(Enumerable.Range(0, 8).Select(i => $"{i}"), _worker.Of($"{key}").Distinct());
            Assert.Equal(_worker.Of($"{key}").Order(StringComparer.Ordinal), _worker.Of($"{key}"));
        });
    }

    [Fact]
    public async Task Rule_LeavesSlowStorageAndComesBackMeanwhile_KeepsTheWork()
    {
        await FillAsync("mail", "1", 4);
        await GotAsync("1", 1);
        await LengthAsync("mail", "1", 3);
        _cluster.Storage.Hold(StorageOperation.Clear);
        await ReplaceAsync(Mail with { Durability = Durability.Memory }, Fleeting);
        await LengthAsync("mail", "1", 3);
        await ReplaceAsync(Mail, Fleeting);
        _cluster.Storage.Hold(StorageOperation.Write);
        var queue = _cluster.Client.GetGrain<ILeakyBucketGrain>("mail/1");
        var looking = await _cluster.Calls.ArriveAsync(nameof(queue.InspectQueueAsync), () => _cluster.Queues.InspectAsync("mail", "1"));

        _cluster.Storage.Release(StorageOperation.Clear);
        await Eventually.IsTrueAsync(() => !_cluster.Storage.Holds(queue.GetGrainId()), "the old records are cleared");
        _cluster.Storage.Release();

        Assert.Equal(3, (await looking).Length);
        Assert.Equal(WorkAnswerStatus.Queued, (await _cluster.Queues.EnqueueAsync("mail", "1", Work("4"))).Status);
        await DrainAsync("mail", "1", deliveries: 5);
        Assert.Equal(["0", "1", "2", "3", "4"], _worker.Of("1"));
    }

    private static Work Work(string id) => new(id, Encoding.UTF8.GetBytes($"payload of {id}"), "text/plain");

    private static IWorkQueues QueuesOf(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<IWorkQueues>();

    private Task<ThrottleCluster> StartAsync(TestStorage storage, DateTimeOffset? start = null)
    {
        var setup = new ClusterSetup { Silos = 3, Rules = [Mail, Fleeting], Processor = _worker, Storage = storage };
        return ThrottleCluster.StartAsync(start is { } given ? setup with { Start = given } : setup);
    }

    private async Task ReplaceAsync(params Rule[] rules)
    {
        await _cluster.Rules.ReplaceAsync(rules);
        await _cluster.EveryoneHasAsync(_cluster.Rules.Current.Version);
    }

    private async Task<WorkQueueException> ThrowsAsync(string rule) =>
        await Assert.ThrowsAsync<WorkQueueException>(async () => await _cluster.Queues.EnqueueAsync(rule, "9", Work("x")));

    private async Task FillAsync(string rule, string key, int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.Equal(WorkAnswerStatus.Queued, (await _cluster.Queues.EnqueueAsync(rule, key, Work($"{i}"))).Status);
        }
    }

    private async Task UntilAcceptedAsync(string key, string id) => await Eventually.IsTrueAsync(
        async () => (await _cluster.Queues.EnqueueAsync("mail", key, Work(id))).IsAccepted, $"{id} of {key} is accepted");

    private Task GotAsync(string key, int count) => _worker.GotAsync(key, count);

    private Task LengthAsync(string rule, string key, int length) => Eventually.IsTrueAsync(
        async () => await _cluster.Queues.InspectAsync(rule, key) is { IsDelivering: false } status && status.Length == length, $"{length} in line");

    private Task EmptyAsync(string rule, string key) => LengthAsync(rule, key, 0);

    private async Task DrainAsync(string rule, string key, int deliveries)
    {
        await _cluster.DeliverAsync(_worker, key, deliveries);
        await EmptyAsync(rule, key);
    }
}
