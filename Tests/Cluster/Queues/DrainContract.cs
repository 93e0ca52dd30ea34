using System.Collections.Concurrent;
using Orleans.Core.Internal;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>The delivery settings and the bulk calls, in one process and in a cluster.</summary>
public abstract class DrainContract(Durability? durability) : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly Worker _worker = new();
    private readonly ConcurrentQueue<string> _logged = new();
    private ThrottleCluster? _cluster;
    private LocalThrottle? _local;
    private VirtualTimeProvider _time = new(new DateTimeOffset(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private IWorkQueues _queues = null!;

    private IThrottle Throttle => _local ?? _cluster!.Throttle;

    public async Task InitializeAsync()
    {
        if (durability is null)
        {
            _local = new([], new LocalThrottleOptions { TimeProvider = _time });
            _queues = new LocalWorkQueues(_local, _worker) { OnSlow = (_, reason) => _logged.Enqueue(reason) };
            return;
        }

        _cluster = await ThrottleCluster.StartAsync(new() { Processor = _worker });
        _queues = _cluster.Queues;
        _time = _cluster.Time;
    }

    public async Task DisposeAsync()
    {
        (_queues as LocalWorkQueues)?.Dispose();
        await (_local?.DisposeAsync() ?? _cluster!.DisposeAsync());
    }

    [Fact]
    public async Task Outage_KeepsEveryItem_AndOneRetryDeliversAll()
    {
        await ExpireAsync(300, "a", "b");

        Assert.Equal(Ids(300), (await _queues.ListFailedAsync("mail", "a")).Select(letter => letter.Id));
        Assert.Equal(600, await _queues.ListDeadLettersAsync("mail").CountAsync());
        Assert.Equal(WorkAnswerStatus.DeadLetter, (await _queues.EnqueueAsync("mail", "a", new("7", default))).Status);
        Assert.Equal(WorkEdit.Done, await _queues.RemoveFailedAsync("mail", "a", "150"));
        Assert.Equal(WorkEdit.Unknown, await _queues.PutBackAsync("mail", "a", "150"));
        Assert.Equal(WorkEdit.Done, await _queues.PutBackAsync("mail", "a", "0"));
        Assert.Equal(598, await _queues.RetryDeadLettersAsync("mail"));
        Assert.Equal(WorkAnswerStatus.Duplicate, (await _queues.EnqueueAsync("mail", "a", new("7", default))).Status);
        await UseAsync(new(), capacity: 40);

        await RunUntilAsync(() => _worker.Of("a").Count + _worker.Of("b").Count == 599, TimeSpan.FromMilliseconds(10));
        Assert.Equal(Ids(300).Where(id => id != "150"), _worker.Of("a"));
        Assert.Equal(Ids(300), _worker.Of("b"));
        Assert.Empty(await _queues.ListDeadLettersAsync("mail").ToArrayAsync());
    }

    [Fact]
    public async Task DeadLetters_AfterTheRetentionTime_LeaveTheNewestHundred()
    {
        await ExpireAsync(300, "a");

        await AdvanceAsync(TimeSpan.FromDays(13));
        Assert.Equal(300, (await _queues.InspectAsync("mail", "a")).Failed);
        await AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Equal(Ids(300).Skip(200), (await _queues.ListFailedAsync("mail", "a")).Select(letter => letter.Id));
        Assert.Equal(WorkAnswerStatus.Queued, (await _queues.EnqueueAsync("mail", "a", new("7", default))).Status);
    }

    [Fact]
    public async Task DeadLetters_OnManyOverduePages_AreDroppedBeforeTheFirstLook()
    {
        await UseAsync(new() { Paused = true });
        foreach (var ids in Ids(150).Chunk(15))
        {
            foreach (var id in ids)
            {
                Assert.True((await _queues.EnqueueAsync("mail", "a", new(id, new byte[60_000]))).IsAccepted);
            }

            await AdvanceAsync(TimeSpan.FromHours(2));
            await UntilAsync("a", status => status.Length == 0);
        }

        if (durability == Durability.Persisted)
        {
            await _cluster!.Host.Client.GetLeakyBucket("mail", "a").Cast<IGrainManagementExtension>().DeactivateOnIdle();
        }

        await AdvanceAsync(TimeSpan.FromDays(15));

        // Eight of them fit into the 512 KiB that a key keeps.
        Assert.Equal(8, (await _queues.InspectAsync("mail", "a")).Failed);
    }

    [Fact]
    public async Task ClearAndRemove_TouchOnlyTheirOwnItems()
    {
        await ExpireAsync(200, "a", "b", "c");
        await _queues.EnqueueAsync("mail", "a", new("new", default));
        await _queues.EnqueueAsync("mail", "b", new("new", default));

        Assert.Equal(1, await _queues.ClearAsync("mail", "a"));
        Assert.Equal(200, await _queues.RemoveDeadLettersAsync("mail", "b"));
        Assert.True(await _queues.InspectAsync("mail", "a") is { Length: 0, Failed: 200 });
        Assert.True(await _queues.InspectAsync("mail", "b") is { Length: 1, Failed: 0 });
        Assert.Equal(400, await _queues.RemoveDeadLettersAsync("mail"));
        Assert.Equal(0, await _queues.ClearAsync("mail", "unused"));
    }

    [Fact]
    public async Task Concurrency_BoundsTheDeliveriesOfAKey()
    {
        var release = new TaskCompletionSource<WorkResult>();
        _worker.Answer = (_, _) => new(release.Task);
        await UseAsync(new() { Concurrency = 4 });
        await FillAsync(10, "a");

        await RunUntilAsync(() => _worker.Of("a").Count == 4, TimeSpan.FromMilliseconds(10));
        await AdvanceAsync(Second);
        Assert.Equal(4, (await _queues.InspectAsync("mail", "a")).Delivering);
        Assert.Equal(WorkEdit.BeingDelivered, await _queues.CancelAsync("mail", "a", "3"));
        release.SetResult(WorkResult.Done);

        await RunUntilAsync(() => _worker.Of("a").Count == 10, TimeSpan.FromMilliseconds(10));
        Assert.Equal(4, _worker.MostAtOnce);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Reset_EndsAPauseAtOnce(bool isOfReceiver)
    {
        _worker.Answer = (work, _) => new(isOfReceiver && work.Attempt == 1 ? WorkResult.Retry("later", 600 * Second) : WorkResult.Done);
        await UseAsync(new(), capacity: 100_000);
        if (!isOfReceiver)
        {
            await Throttle.PauseAsync(new([("user", "a")]) { Rule = "mail" }, 600 * Second);
        }

        await FillAsync(1, "a");
        await UntilAsync("a", status => status.NextDeliveryTicks > 590 * Ticks.PerSecond);
        await AdvanceAsync(Second);

        Assert.True(await Throttle.ResetAsync("mail", "a"));

        await UntilAsync("a", status => status.Length == 0);
    }

    [Fact]
    public async Task OtherRule_BoundsAllKeysTogether_CostsNoAttempt_AndStarvesNoKey()
    {
        string[] keys = ["a", "b", "c", "d", "e", "f"];
        var start = _time.GetUtcNow();
        await UseAsync(new() { CountsAgainst = "all", Attempts = 1, Concurrency = 3 }, other: LimitBy.Gcra("all", "1/s", 1));
        await FillAsync(50, keys);

        await RunUntilAsync(() => keys.Sum(key => _worker.Of(key).Count) >= 36, Second / 4);

        Assert.InRange(keys.Sum(key => _worker.Of(key).Count), 36, (_time.GetUtcNow() - start).TotalSeconds + 1);
        Assert.All(keys, key => Assert.InRange(_worker.Of(key).Count, 2, 20));
        Assert.Contains("deliver.counts-against", (await _queues.InspectAsync("mail", "a")).Warning, StringComparison.Ordinal);
        Assert.Empty(await _queues.ListDeadLettersAsync("mail").ToArrayAsync());
    }

    [Theory]
    [InlineData("user")]
    [InlineData("user|hash")]
    public async Task OtherRule_ThatHashes_CountsDeliveriesInTheBucketOfRequests(string part)
    {
        await UseAsync(new() { CountsAgainst = "daily" }, other: LimitBy.FixedWindow("daily", 5, "1d", "user|hash"), key: part);
        await FillAsync(2, "secret");

        await RunUntilAsync(() => _worker.Of(new KeyPart(part).Normalize("secret")).Count == 2, Second);

        Assert.Equal(2, (await Throttle.AcquireAsync(new ThrottleRequest([("user", "secret")]) { Rule = "daily" })).Remaining);
    }

    [Fact]
    public async Task OtherRule_WithAUsedUpQuota_HoldsOnlyThatKey_WhoseItemsCanBeCancelled()
    {
        var daily = LimitBy.FixedWindow("daily", 2, "1d", "user");
        await UseAsync(new() { CountsAgainst = "daily", Paused = true }, other: daily);
        await FillAsync(4, "a");
        await UseAsync(new() { CountsAgainst = "daily" }, other: daily);
        await RunUntilAsync(() => _worker.Of("a").Count == 2, Second);
        await FillAsync(2, "b");
        await RunUntilAsync(() => _worker.Of("b").Count == 2, Second);
        await AdvanceAsync(Second);

        await UntilAsync("a", status => status is { HeadAttempts: 0, NextDeliveryTicks: > 20 * TimeSpan.TicksPerHour });
        Assert.Equal(WorkAnswerStatus.Full, (await _queues.EnqueueAsync("mail", "a", new("late", default))).Status);
        Assert.Equal(WorkEdit.Done, await _queues.CancelAsync("mail", "a", "2"));
        await Throttle.ResetAsync("daily", "a");

        await RunUntilAsync(() => _worker.Of("a").Count == 3, Second);
        Assert.Equal(["0", "1", "3"], _worker.Of("a"));
    }

    [Theory]
    [InlineData(true, "nothing is allowed")]
    [InlineData(false, "the balance is 0")]
    public async Task OtherRule_ThatNoWaitOpens_IsExplained_UntilItAllows(bool isBlock, string cause)
    {
        var closed = isBlock ? LimitBy.Block("paid") : LimitBy.Credits("paid", max: 10, initial: 0, "user");
        await UseAsync(new() { CountsAgainst = "paid" }, other: closed);
        await FillAsync(2, "a");

        await UntilAsync("a", status => status.Warning?.Contains(cause, StringComparison.Ordinal) == true);
        Assert.Null((await _queues.InspectAsync("mail", "a")).NextDeliveryTicks);
        if (_local is not null)
        {
            await RunUntilAsync(() => !_logged.IsEmpty, Second);
            Assert.Contains(cause, _logged.First(), StringComparison.Ordinal);
        }

        await UseAsync(new() { CountsAgainst = "paid" }, other: closed with { Mode = RuleMode.Shadow });
        await RunUntilAsync(() => _worker.Of("a").Count == 2, Second);
        await UntilAsync("a", status => status is { Length: 0, Failed: 0, Warning: null });
    }

    [Fact]
    public async Task OtherRule_WithAFastRefill_KeepsHeadroomForLateArrivals()
    {
        string[] keys = [.. Ids(30)];
        await UseAsync(new() { CountsAgainst = "all" }, other: LimitBy.TokenBucket("all", 20, "100/s"));

        await FillAsync(1, keys);
        await Eventually.IsTrueAsync(() => keys.Sum(key => _worker.Of(key).Count) >= 11, "half of the burst is used");

        Assert.InRange((await Throttle.PeekAsync(new([]) { Rule = "all", Cost = 0 })).Remaining, 8, 9);
        await RunUntilAsync(() => keys.Sum(key => _worker.Of(key).Count) == 30, TimeSpan.FromMilliseconds(10));
    }

    [Fact]
    public async Task OtherRule_ThatCannotPassABurstInTime_GetsTheRestRefused()
    {
        await UseAsync(new() { CountsAgainst = "all", Paused = true }, other: LimitBy.SlidingLog("all", 5, "20m"));
        await FillAsync(20, "a");

        Assert.Equal(WorkAnswerStatus.Full, (await _queues.EnqueueAsync("mail", "a", new("late", default))).Status);
    }

    [Theory]
    [InlineData("fixed-window", 1)]
    [InlineData("fixed-window", 5)]
    [InlineData("token-bucket", 1)]
    [InlineData("token-bucket", 3)]
    [InlineData("gcra", 3)]
    [InlineData("leaky-bucket", 3)]
    public async Task OtherRule_ThatIsPartlyUsed_GetsExactlyTheRestAccepted(string algorithm, int used)
    {
        var daily = algorithm switch
        {
            "fixed-window" => LimitBy.FixedWindow("daily", 5, "1d"),
            "token-bucket" => LimitBy.TokenBucket("daily", 5, "5/d"),
            "leaky-bucket" => LimitBy.LeakyBucket("daily", 5, "5/d"),
            _ => LimitBy.Gcra("daily", "5/d", 5),
        };
        await UseAsync(new() { CountsAgainst = "daily" }, other: daily);
        await FillAsync(used, "a");
        await RunUntilAsync(() => _worker.Of("a").Count == used, TimeSpan.FromMilliseconds(10));
        await UseAsync(new() { CountsAgainst = "daily", Paused = true }, other: daily);

        var answers = new List<WorkAnswer>();
        foreach (var id in Ids(12))
        {
            answers.Add(await _queues.EnqueueAsync("mail", "a", new($"new-{id}", default)));
        }

        Assert.Equal(5 - used, answers.Count(answer => answer.IsAccepted));
        Assert.True(answers[^1].RetryAfterTicks > 3 * TimeSpan.TicksPerHour);
    }

    [Theory]
    [InlineData(true, "a")]
    [InlineData(true, "new")]
    [InlineData(false, "a")]
    [InlineData(false, "new")]
    public async Task OtherRule_ThatWasJustResetOrRaised_GetsNoWorkRefused(bool isReset, string key)
    {
        var daily = LimitBy.FixedWindow("daily", 2, "1d");
        await UseAsync(new() { CountsAgainst = "daily" }, other: daily);
        await Throttle.AcquireAsync(new([]) { Rule = "daily", Cost = 2 });
        await FillAsync(1, "a");
        await UntilAsync("a", status => status.NextDeliveryTicks > TimeSpan.TicksPerHour);
        Assert.Equal(WorkAnswerStatus.Full, (await _queues.EnqueueAsync("mail", key, new("late", default))).Status);

        if (isReset)
        {
            await Throttle.ResetAsync("daily", "");
        }
        else
        {
            await UseAsync(new() { CountsAgainst = "daily" }, other: LimitBy.FixedWindow("daily", 200, "1d"));
        }

        Assert.Equal(WorkAnswerStatus.Queued, (await _queues.EnqueueAsync("mail", key, new("late", default))).Status);
        await RunUntilAsync(() => _worker.Of(key).Contains("late"), Second);
    }

    [Fact]
    public async Task OtherRule_OfLeases_KeepsEachPlaceUntilItsDeliveryEnds()
    {
        var release = new TaskCompletionSource<WorkResult>();
        _worker.Answer = (_, _) => new(release.Task);
        await UseAsync(new() { CountsAgainst = "open", Concurrency = 5 }, other: LimitBy.Concurrency("open", 1, "2s"));
        await FillAsync(10, "a");
        await Eventually.IsTrueAsync(() => _worker.Of("a").Count == 1, "the first delivery runs");
        var end = _time.GetUtcNow() + (8 * Second);
        await RunUntilAsync(() => _time.GetUtcNow() >= end, Second / 4);
        release.SetResult(WorkResult.Done);

        await RunUntilAsync(() => _worker.Of("a").Count == 10, TimeSpan.FromMilliseconds(10));

        Assert.Equal(1, _worker.MostAtOnce);
    }

    private static IEnumerable<string> Ids(int count) => Enumerable.Range(0, count).Select(i => $"{i}");

    private async Task UseAsync(Delivery delivery, int capacity = 1_000, Rule? other = null, string key = "user")
    {
        var mail = new Rule
        {
            Id = "mail",
            Key = [key],
            Limit = new QueueSpec(capacity, Rate.Parse("100/s"), TimeSpan.TicksPerHour),
            Deliver = delivery,
            Durability = durability ?? Durability.Auto,
        };
        var rules = _local?.Rules ?? _cluster!.Rules;
        await rules.ReplaceAsync(other is null ? [mail] : [mail, other]);
        await (_cluster?.EveryoneHasAsync(rules.Current.Version) ?? Task.CompletedTask);
    }

    /// <summary>Lets the work of a paused rule exceed its max-age. A cluster then has to read or move it.</summary>
    private async Task ExpireAsync(int count, params string[] keys)
    {
        await UseAsync(new() { Paused = true });
        await FillAsync(count, keys);
        await AdvanceAsync(TimeSpan.FromHours(2));
        foreach (var key in keys)
        {
            await UntilAsync(key, status => status.Failed == count);
            Assert.Empty(_worker.Of(key));
        }

        if (_cluster is not null)
        {
            await _cluster.Host.StopSiloAsync(_cluster.Silos[1]);
        }
    }

    private async Task FillAsync(int count, params string[] keys)
    {
        foreach (var id in Ids(count))
        {
            foreach (var key in keys)
            {
                Assert.Equal(WorkAnswerStatus.Queued, (await _queues.EnqueueAsync("mail", key, new(id, new byte[3_000]))).Status);
            }
        }
    }

    private Task UntilAsync(string key, Func<WorkStatus, bool> isExpected) =>
        Eventually.IsTrueAsync(async () => isExpected(await _queues.InspectAsync("mail", key)), $"the expected state of {key}");

    private Task RunUntilAsync(Func<bool> isDone, TimeSpan step) => Eventually.IsTrueAsync(
        async () =>
        {
            await AdvanceAsync(step);
            return isDone();
        },
        "the work is delivered");

    private Task AdvanceAsync(TimeSpan time)
    {
        if (_cluster is not null)
        {
            return _cluster.AdvanceAsync(time);
        }

        _time.Advance(time);
        return Task.CompletedTask;
    }

    public sealed class InProcess() : DrainContract(null);

    [Trait("Category", "Exhaustive")]
    public sealed class InMemory() : DrainContract(Durability.Memory);

    [Trait("Category", "Exhaustive")]
    public sealed class Persisted() : DrainContract(Durability.Persisted);
}
