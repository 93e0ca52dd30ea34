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
        Task[] batches = [.. Enumerable.Range(100, 3).Select(count => _turns.SendAsync(BatchOf(count)))];

        for (var i = 0; i < batches.Length; i++)
        {
            var (count, done) = await _sent.Reader.ReadAsync();
            Assert.Equal((100 + i, 0), (count, _sent.Reader.Count));
            done.SetResult();
            await batches[i];
        }
    }

    [Theory]
    [InlineData(BulkTurns.Few + 1, 0, RuleMode.Enforce, 1)]
    [InlineData(BulkTurns.Few, 0, RuleMode.Enforce, 2)]
    [InlineData(200, 7, RuleMode.Enforce, 2)]
    [InlineData(200, 0, RuleMode.Shadow, 2)]
    [InlineData(301, 0, RuleMode.Enforce, 2)]
    public void Send_BehindALargeBatch_WaitsOnlyIfLargeColdEnforcedAndTheLineHasRoom(int count, int owner, RuleMode mode, int sent)
    {
        _ = _turns.SendAsync(BatchOf(100));

        _ = _turns.SendAsync(BatchOf(count, owner, mode));

        Assert.Equal(sent, _sent.Reader.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Send_ABatchGetsNoAnswerOrTheLineIsSlow_LetsAllOthersGo(bool isSlow)
    {
        List<RemoteCall>[] batches = [BatchOf(100), BatchOf(101), BatchOf(102)];
        Array.ForEach(batches, batch => _ = _turns.SendAsync(batch));

        batches[0][0].Answer = isSlow ? null : Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NoAnswer));
        _time.Advance(isSlow ? BulkTurns.LongestWait : TimeSpan.Zero);
        (await _sent.Reader.ReadAsync()).Done.SetResult();

        Assert.Equal(101 + 102, (await _sent.Reader.ReadAsync()).Count + (await _sent.Reader.ReadAsync()).Count);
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
