using System.Threading.Channels;
using Throttle.Client.Buckets;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Client;

public sealed class BulkTurnsTests
{
    private readonly Channel<(int Count, TaskCompletionSource Done)> _sent = Channel.CreateUnbounded<(int, TaskCompletionSource)>();
    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly BulkTurns _turns;

    public BulkTurnsTests() => _turns = new(SendAsync, _time, mostUnderWay: 100, mostWaiting: 300);

    [Fact]
    public async Task Send_LargeColdBatches_GoOneAfterTheOther()
    {
        await AnswerAsync(BulkTurns.BucketsOfStart);
        Task[] batches = [.. Enumerable.Range(0, 3).Select(_ => _turns.SendAsync(BatchOf(100)))];

        for (var i = 0; i < batches.Length; i++)
        {
            var (count, done) = await _sent.Reader.ReadAsync();
            Assert.Equal((100, 0), (count, _sent.Reader.Count));
            done.SetResult();
            await batches[i];
        }
    }

    [Theory]
    [InlineData(BulkTurns.Few + 1, 0, RuleMode.Enforce, 1)]
    [InlineData(BulkTurns.Few, 0, RuleMode.Enforce, 2)]
    [InlineData(200, 7, RuleMode.Enforce, 2)]
    [InlineData(200, 0, RuleMode.Shadow, 2)]
    public async Task Send_BehindALargeBatch_WaitsOnlyIfLargeColdAndEnforced(int count, int owner, RuleMode mode, int sent)
    {
        await AnswerAsync(BulkTurns.BucketsOfStart);
        _ = _turns.SendAsync(BatchOf(100));

        _ = _turns.SendAsync(BatchOf(count, owner, mode));

        Assert.Equal(sent, _sent.Reader.Count);
    }

    [Fact]
    public async Task Send_WhileTheLineIsFull_LetsTheOldestGo()
    {
        await AnswerAsync(BulkTurns.BucketsOfStart);

        Task[] batches = [.. Enumerable.Range(0, 5).Select(_ => _turns.SendAsync(BatchOf(100)))];

        await _sent.Reader.ReadAsync();
        await _sent.Reader.ReadAsync().AsTask().WaitAsync(Patience.OfCall);
        Assert.Equal(0, _sent.Reader.Count);
        Assert.DoesNotContain(batches, batch => batch.IsCompleted);
    }

    [Fact]
    public async Task Send_ColdBatchLargerThanTheWindow_GoesInPartsThatGrowWithIt()
    {
        var parts = await AnswerAsync(400);

        Assert.Equal([BulkTurns.FirstWindow, 80, 100, 100, 56], parts);
    }

    [Fact]
    public async Task Send_FirstPartGetsNoAnswer_SendsTheRestAtOnce()
    {
        var batch = BatchOf(400);
        _ = _turns.SendAsync(batch);

        batch[0].Answer = Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NoAnswer));
        (await _sent.Reader.ReadAsync()).Done.SetResult();

        Assert.Equal(400 - BulkTurns.FirstWindow, (await _sent.Reader.ReadAsync()).Count);
    }

    [Fact]
    public void Send_SingleRequestWithManyRules_DoesNotWait()
    {
        _ = _turns.SendAsync(BatchOf(100));

        _ = _turns.SendAsync(BatchOf(BulkTurns.Few + 1), isSingle: true);

        Assert.Equal(2, _sent.Reader.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Send_ABatchGetsNoAnswerOrTheLineIsSlow_LetsAllOthersGo(bool isSlow)
    {
        await AnswerAsync(BulkTurns.BucketsOfStart);
        List<RemoteCall>[] batches = [BatchOf(100), BatchOf(100), BatchOf(100)];
        Array.ForEach(batches, batch => _ = _turns.SendAsync(batch));

        batches[0][0].Answer = isSlow ? null : Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NoAnswer));
        _time.Advance(isSlow ? BulkTurns.LongestWait : TimeSpan.Zero);
        (await _sent.Reader.ReadAsync()).Done.SetResult();

        Assert.Equal(200, (await _sent.Reader.ReadAsync()).Count + (await _sent.Reader.ReadAsync()).Count);
    }

    [Theory]
    [InlineData(0, 16, 4)]
    [InlineData(64, 16, 5)]
    [InlineData(BulkTurns.BucketsOfStart - 1, 16, 7)]
    [InlineData(BulkTurns.BucketsOfStart, 16, 20)]
    [InlineData(0, BulkTurns.FewAtStart, 20)]
    public async Task Send_PipelinesToANewProcess_GoInAWindowThatGrowsWithTheAnswers(int answered, int count, int sent)
    {
        await AnswerAsync(answered);

        Task[] batches = [.. Enumerable.Range(0, 20).Select(_ => _turns.SendAsync(BatchOf(count)))];

        Assert.Equal(sent, _sent.Reader.Count);
        foreach (var _ in batches)
        {
            (await _sent.Reader.ReadAsync()).Done.SetResult();
        }

        await Task.WhenAll(batches);
    }

    private async Task<List<int>> AnswerAsync(int count)
    {
        var sending = _turns.SendAsync(BatchOf(count));
        var parts = new List<int>();
        do
        {
            var (size, done) = await _sent.Reader.ReadAsync();
            parts.Add(size);
            done.SetResult();
        }
        while (parts.Sum() < count);
        await sending;
        return parts;
    }

    private static List<RemoteCall> BatchOf(int count, int owner = 0, RuleMode mode = RuleMode.Enforce)
    {
        var (set, bucket) = (new RuleSet([LimitBy.TokenBucket("api", 1, "1/s", "user") with { Mode = mode }]), new KnownBucket(null!));
        bucket.Learn(new() { Owner = owner });
        return [.. Enumerable.Range(0, count).Select(key => new RemoteCall(bucket, new(set, 0, $"{key}", 1)))];
    }

    private Task SendAsync(List<RemoteCall> batch)
    {
        var done = new TaskCompletionSource();
        _sent.Writer.TryWrite((batch.Count, done));
        return done.Task;
    }
}
