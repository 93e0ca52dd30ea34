using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Queues;

/// <summary>Accepted work is delivered or becomes a dead letter, and a receiver's pause counts.</summary>
public sealed class DeadLetterTests
{
    private const long Start = 638_712_345_678_901_237;
    private const long Second = Ticks.PerSecond;

    private readonly WorkAttempt _attempt = new([], TimeProvider.System, seed: 1);
    private Rule _rule = null!;
    private WorkQueue _queue = null!;
    private BucketWorkSlots _slots = null!;

    [Fact]
    public void Items_BehindOneThatKeepsFailing_BecomeDeadLettersThatCanBePutBack()
    {
        Use(maxAge: 2 * Second);
        Array.ForEach(["a", "b", "c"], id => Enqueue(id, Start));
        Try(Start, WorkResult.Retry("busy", TimeSpan.FromSeconds(30)));

        Assert.Null(_queue.Next(_slots, Start + (5 * Second)));

        const string Reason = "It was not delivered within the max-age of 2s.";
        Assert.Equal(
            [("a", 1, $"{Reason} Last attempt: busy"), ("b", 0, Reason), ("c", 0, Reason)],
            _queue.ListFailed().Select(item => (item.Id, item.Attempts, item.LastError!)));
        Assert.Equal((false, WorkAnswerStatus.DeadLetter), (Enqueue("b", Start + (5 * Second)).IsAccepted, Enqueue("b", Start + Ticks.PerDay).Status));
        Assert.Equal(WorkEdit.Done, _queue.PutBack("b", _slots, Start + Ticks.PerDay));
        Assert.Equal("b", Try(Start + Ticks.PerDay, WorkResult.Done));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30 * Second)]
    public void Enqueue_BehindAPauseBeyondTheMaxAge_IsRefusedUntilThePausedItemExpires(long laterTicks)
    {
        Use(maxAge: 60 * Second);
        Enqueue("a", Start);
        Try(Start, WorkResult.Retry("busy", TimeSpan.FromSeconds(300)));

        var refused = Enqueue("b", Start + laterTicks);

        var retryAt = Start + laterTicks + refused.RetryAfterTicks;
        Assert.Equal((WorkAnswerStatus.Full, 1), (refused.Status, _queue.Length));
        Assert.Null(_queue.Next(_slots, retryAt - 1));
        Assert.False(Enqueue("b", retryAt - 1).IsAccepted);
        Assert.Null(_queue.Next(_slots, retryAt));
        Assert.True(Enqueue("b", retryAt).IsAccepted);
    }

    [Fact]
    public void Enqueue_BehindAShorterPause_AcceptsExactlyTheWorkThatIsDeliveredInTime()
    {
        Use(maxAge: 60 * Second);
        Enqueue("a", Start);
        Try(Start, WorkResult.Retry("busy", TimeSpan.FromSeconds(59)));

        var accepted = Enumerable.Range(1, 20).Select(i => Enqueue($"{i}", Start)).Where(answer => answer.IsAccepted).ToArray();

        Assert.Equal(10, accepted.Length);
        Assert.Equal("a", Try(Start + (59 * Second), WorkResult.Done));
        Assert.All(accepted, answer => Assert.Equal(answer.Receipt.Id, Try(answer.Receipt.DueAt, WorkResult.Done)));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(1, true)]
    [InlineData(1, false)]
    public void RetryAfter_OfTwelveHours_HoldsTheKeyForTwelveHours(int attempts, bool isNextQueued)
    {
        Use(maxAge: null, attempts);
        Enqueue("a", Start);
        _ = isNextQueued && Enqueue("b", Start).IsAccepted;
        Try(Start, WorkResult.Retry("busy", TimeSpan.FromHours(12)));
        Enqueue("b", Start + Second);

        var end = Start + TimeSpan.FromHours(12).Ticks;
        Assert.Null(_queue.Next(_slots, end - 1));
        Assert.Equal(attempts == 1 ? "b" : "a", Try(end, WorkResult.Done));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1)]
    public void RetryAfter_WithoutEnd_EndsWithACancel(int attempts)
    {
        Use(maxAge: null, attempts);
        Enqueue("a", Start);
        Try(Start, WorkResult.Retry("busy", TimeSpan.MaxValue));
        Assert.InRange(Enqueue("b", Start).Receipt.DueAt, Start + (400 * Ticks.PerDay), Start + (400 * Ticks.PerDay) + Second);

        _queue.Cancel("a", _slots, Start);
        _queue.Cancel("b", _slots, Start);
        Enqueue("c", Start + Second);

        Assert.Equal("c", Try(Start + Second, WorkResult.Done));
    }

    [Fact]
    public void PutBack_IntoAnEmptyQueue_WaitsForThePauseOfTheReceiver()
    {
        Use(maxAge: null, attempts: 1);
        Enqueue("a", Start);
        Try(Start, WorkResult.Retry("busy", TimeSpan.FromSeconds(60)));

        _queue.PutBack("a", _slots, Start + Second);

        Assert.Null(_queue.Next(_slots, Start + (60 * Second) - 1));
        Assert.Equal("a", Try(Start + (60 * Second), WorkResult.Done));
    }

    [Fact]
    public void Enqueue_IdOfADeadLetterThatIsGone_IsNewWork()
    {
        Use(maxAge: null);
        var now = Start;
        for (var i = 0; i <= WorkLimits.MaxFailed; i++, now += Second)
        {
            Enqueue($"{i}", now);
            Try(now, WorkResult.Failed("no"));
        }

        now += Delivery.Default.Retention.Ticks;
        _queue.Next(_slots, now);
        _queue.RemoveFailed("1", now);

        Assert.Equal(
            [WorkAnswerStatus.Queued, WorkAnswerStatus.Queued, WorkAnswerStatus.DeadLetter], Enumerable.Range(0, 3).Select(i => Enqueue($"{i}", now).Status));
    }

    private void Use(long? maxAge, int attempts = 5)
    {
        var spec = new QueueSpec(100, Rate.Parse("10/s"), maxAge);
        (_rule, _queue, _slots) = (new() { Id = "mail", Limit = spec, Deliver = new() { Attempts = attempts } }, new(spec), new(spec, Start));
    }

    private WorkAnswer Enqueue(string id, long now) => _queue.Enqueue(new(id, default), _slots, now);

    private string Try(long now, WorkResult result)
    {
        var item = _queue.Next(_slots, now);
        Assert.NotNull(item);
        _attempt.End(_queue, _rule, item, result, now);
        return item.Id;
    }
}
