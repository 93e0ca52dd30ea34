using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Queues;

/// <summary>Dead letters stay for their retention time, and one call retries all.</summary>
public sealed class RetentionTests
{
    [Fact]
    public void DeadLetters_StayForFourteenDays_AndTheNewestHundredForGood()
    {
        var bench = new QueueBench("10/s", new()) { Answer = _ => WorkResult.Failed("404") };
        bench.Enqueue(300);

        bench.Run(TimeSpan.FromDays(14) - TimeSpan.FromTicks(1));
        Assert.Equal(300, bench.Status.Failed);
        bench.Run(TimeSpan.FromTicks(1));
        Assert.Equal(299, bench.Status.Failed);
        bench.Run(TimeSpan.FromDays(400));

        Assert.Equal(Enumerable.Range(200, 100).Select(i => $"{i}"), bench.Queue.ListFailed().Select(letter => letter.Id));
        Assert.Equal(200, bench.Queue.TakeCounts().Dropped);
    }

    [Fact]
    public void NewWork_AtTheBoundOfDeadLetters_IsRefusedWithTheWayOut()
    {
        var bench = new QueueBench("10/s", new()) { Answer = _ => WorkResult.Failed("404") };
        for (var i = 0; i < 2_000 && bench.Enqueue(1, WorkLimits.MaxPayloadBytes)[0].IsAccepted; i++)
        {
            bench.Run(1);
        }

        Assert.Equal(1_023, bench.Status.Failed);
        Assert.EndsWith("Retry or remove them, or shorten deliver.retention.", bench.Enqueue(1)[0].Reason, StringComparison.Ordinal);
        bench.Queue.Apply(BulkEdit.RemoveDeadLetters, bench.Slots, bench.Now);
        Assert.True(bench.Enqueue(1)[0].IsAccepted);
    }

    [Fact]
    public void Retry_ThatWaitsLongerThanTheMaxAge_StillDeliversAll_AlsoAfterARestore()
    {
        var bench = new QueueBench("10/s", new() { Paused = true }, maxAgeSeconds: 5);
        bench.Enqueue(20);
        bench.Run(10);
        bench.Queue.Apply(BulkEdit.RetryDeadLetters, bench.Slots, bench.Now);
        bench.Run(10);
        bench.Queue = WorkQueue.Restore((QueueSpec)bench.Rule.Limit, bench.Queue.Save(), keepsSlots: true);

        bench.Rule = bench.Rule with { Deliver = null };
        bench.Preparation = () => TimeSpan.TicksPerMinute;
        bench.Run(TimeSpan.FromHours(1));

        Assert.Equal((20, 0), (bench.Starts.Count, bench.Status.Failed));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData(5, true)]
    [InlineData(null, false)]
    public void Retry_OfMoreThanTheCapacity_TriesEachOnceInOrder_AndLeavesRoomForNewWork(int? maxAge, bool works)
    {
        var delivery = new Delivery { Retention = TimeSpan.FromMinutes(1) };
        var bench = new QueueBench("10/s", delivery, maxAge, capacity: 50) { Answer = _ => WorkResult.Failed("404") };
        for (var i = 0; i < 10; i++)
        {
            bench.Enqueue(50);
            bench.Run(5);
        }

        bench.Starts.Clear();
        bench.Answer = works ? _ => WorkResult.Done : bench.Answer;
        bench.DeliveryTime = TimeSpan.FromSeconds(1.5);

        Assert.Equal(500, bench.Queue.Apply(BulkEdit.RetryDeadLetters, bench.Slots, bench.Now));
        bench.Run(10);
        Assert.True(bench.Enqueue(1)[0].IsAccepted);
        bench.Run(1_000);

        Assert.Equal(Enumerable.Range(0, 500).Select(i => $"{i}"), bench.Starts.Select(start => start.Id).Where(id => id != "500"));
        Assert.Equal((0, 0, works ? 0 : 100), (bench.Status.Length, bench.Status.Retrying, bench.Status.Failed));
    }
}
