using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Queues;

/// <summary>Concurrent deliveries, pauses, and the answers to new work, with a receiver that takes its time.</summary>
public sealed class SlowReceiverTests
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;

    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(300);

    [Theory]
    [InlineData(25, 10)]
    [InlineData(500, 200)]
    [InlineData(2_000, 800)]
    public void Drain_WithEnoughConcurrencyAndLateTimers_IsReachedInOrder_AndNeverExceeded(int drain, int concurrency)
    {
        var random = new Random(1);
        var bench = new QueueBench($"{drain}/s", new() { Concurrency = concurrency })
        {
            DeliveryTime = Slow,
            Lateness = () => random.NextInt64(16 * Millisecond),
        };
        bench.Enqueue(drain * 5);

        bench.Run(4);

        Assert.InRange(bench.Starts.Count, drain * 4 * 0.98, (drain * 4) + 1);
        Assert.Equal(drain, bench.MostStartsIn(Ticks.PerSecond));
        Assert.Equal(Enumerable.Range(0, bench.Starts.Count).Select(i => $"{i}"), bench.Starts.Select(start => start.Id));
        Assert.Null(bench.Status.Warning);
    }

    [Fact]
    public void Starts_ThatWaitForAConnection_DoNotComeTogether()
    {
        var random = new Random(1);
        var bench = new QueueBench("10/s", new() { Concurrency = 50 })
        {
            Preparation = () => random.Next(5) == 0 ? random.NextInt64(Ticks.PerSecond) : 0,
            Lateness = () => random.NextInt64(100 * Millisecond),
        };
        bench.Enqueue(500);

        bench.Run(500);

        Assert.Equal(500, bench.Starts.Count);
        Assert.All(Enumerable.Range(1, 10), slots => Assert.InRange(bench.MostStartsIn(slots * 100 * Millisecond), slots, slots + 1));
    }

    [Theory]
    [InlineData(1, "0 0 1 2")]
    [InlineData(2, "0 1 2 0")]
    public void Item_ThatWaitsForARetry_BlocksTheOthersOnlyWithoutConcurrency(int concurrency, string order)
    {
        var bench = new QueueBench("10/s", new() { Concurrency = concurrency })
        {
            Answer = item => item is { Id: "0", Attempts: 1 } ? WorkResult.Retry("busy") : WorkResult.Done,
        };
        bench.Enqueue(3);

        bench.Run(5);

        Assert.Equal(order, string.Join(' ', bench.Starts.Select(start => start.Id)));
    }

    [Theory]
    [InlineData(60, 5)]
    [InlineData(60, 1)]
    [InlineData(0, 5)]
    public void RateLimit_OfTheReceiver_PausesAllItems_AlsoAfterARestore(int retryAfter, int attempts)
    {
        var bench = new QueueBench("10/s", new() { Concurrency = 5, Attempts = attempts, Backoff = TimeSpan.FromMinutes(2) })
        {
            Answer = _ => WorkResult.Retry("limit", TimeSpan.FromSeconds(retryAfter)) with { IsRateLimited = true },
        };
        bench.Enqueue(10);
        bench.Run(1);
        bench.Queue = WorkQueue.Restore((QueueSpec)bench.Rule.Limit, bench.Queue.Save(), keepsSlots: true);
        bench.Answer = _ => WorkResult.Done;

        bench.Run(58.9);
        Assert.Single(bench.Starts);
        bench.Run(retryAfter > 0 ? 1.1 : 130);

        Assert.Equal(10, bench.Starts.DistinctBy(start => start.Id).Count());
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    public void Admission_WithTooLittleConcurrency_AcceptsTheWorkThatArrivesInTime_AndNamesTheField(int concurrency, bool wasIdle)
    {
        var bench = new QueueBench("25/s", new() { Concurrency = concurrency }, maxAgeSeconds: 10) { DeliveryTime = Slow };
        bench.Enqueue(10);
        bench.Run(10);
        bench.Starts.Clear();
        bench.Queue = wasIdle ? new((QueueSpec)bench.Rule.Limit) : bench.Queue;
        var logged = new List<string>();
        bench.Queue.OnSlow = logged.Add;

        var answers = bench.Enqueue(200);
        var warning = bench.Status.Warning;
        bench.Run(20);

        var accepted = Array.FindAll(answers, answer => answer.IsAccepted);
        Assert.Equal((34 * concurrency, 34 * concurrency, concurrency), (accepted.Length, bench.Starts.Count, bench.MostAtOnce));
        Assert.All(accepted.Zip(bench.Starts), pair => Assert.InRange(pair.Second.At - pair.First.Receipt.DueAt, 0, 100 * Millisecond));
        Assert.Equal(
            $"A delivery takes about 300 ms, so deliver.concurrency {concurrency} does not reach the drain of 25/s; "
                + "raise it to at least 8.",
            warning);
        Assert.EndsWith(warning, answers[^1].Reason, StringComparison.Ordinal);
        Assert.Equal(warning, Assert.Single(logged));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Admission_AfterTheReceiverHasRecovered_ForgetsItsSlowSpell(bool hasLeftMemory)
    {
        var bench = new QueueBench("25/s", new(), maxAgeSeconds: 10) { DeliveryTime = Slow };
        bench.Enqueue(10);
        bench.Run(60);
        bench.Queue = hasLeftMemory ? new((QueueSpec)bench.Rule.Limit) : bench.Queue;
        bench.DeliveryTime = Slow / 100;
        bench.Enqueue(1);
        bench.Run(1);

        var answers = bench.Enqueue(200);
        bench.Run(20);

        Assert.All(answers, answer => Assert.True(answer.IsAccepted));
        Assert.Equal(211, bench.Starts.Count);
    }

    [Theory]
    [InlineData(2, 200)]
    [InlineData(3, 34)]
    public void Admission_OfANewKey_BelievesOnlySeveralSlowKeys(int slowKeys, int accepted)
    {
        var bench = new QueueBench("25/s", new(), maxAgeSeconds: 10) { DeliveryTime = Slow };
        for (var key = 0; key < slowKeys; key++)
        {
            bench.Enqueue(10);
            bench.Run(10);
            bench.Key = $"{key}";
            bench.Queue = new((QueueSpec)bench.Rule.Limit);
        }

        Assert.Equal(accepted, bench.Enqueue(200).Count(answer => answer.IsAccepted));
    }

    [Fact]
    public void Admission_ToAnEmptyQueueWhoseOtherRuleIsUsedUp_NamesTheTimeAtWhichWorkFits()
    {
        var bench = new QueueBench("25/s", new(), maxAgeSeconds: 10);
        bench.Queue.Gate = new(bench.Now + (60 * Ticks.PerSecond), Limit: null);

        var refusal = bench.Queue.Enqueue(new("a", default), bench.Slots, bench.Now);

        Assert.Equal(50 * Ticks.PerSecond, refusal.RetryAfterTicks);
        Assert.True(bench.Queue.Enqueue(new("a", default), bench.Slots, bench.Now + refusal.RetryAfterTicks).IsAccepted);
    }

    [Fact]
    public void Admission_AfterAColdStartAndTimeOuts_RefusesNothingThatFits()
    {
        var bench = new QueueBench("25/s", new() { Attempts = 1 }, maxAgeSeconds: 10) { DeliveryTime = TimeSpan.FromSeconds(3) };
        bench.Answer = item => item.Id == "0" ? WorkResult.Done : WorkResult.Retry("timed out");
        bench.Enqueue(4);
        bench.Run(20);

        Assert.All(bench.Enqueue(250), answer => Assert.True(answer.IsAccepted));
    }
}
