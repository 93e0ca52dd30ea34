using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>A repeat or a failure comes between any two messages of a request that overflows.</summary>
public sealed class OverflowRaceTests
{
    private static readonly ThrottleRequest Job = new([("user", "ann")], 10) { Id = new("job") };

    private static readonly Rule[] Chain =
    [
        LimitBy.Credits("quota", 100, 0, "user") with { Overflow = "wallet", OnError = OnError.Deny },
        LimitBy.Credits("wallet", 100, 10, "user") with { OnError = OnError.Deny },
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Acquire_RepeatedWhileTheQuotaGetsRoom_PaysOnce(int message)
    {
        await using var local = new LocalThrottle(Chain);
        Decision? repeat = null;
        var engine = EngineOf(local, new(local.Buckets, message, async () =>
        {
            await local.RunAsync("quota", "ann", new CreditOp(10, "room"));
            repeat = await local.AcquireAsync(Job);
        }));

        var first = await engine.AcquireAsync(Job);

        Assert.Equal((true, true, first.PaidBy), (first.IsAllowed, repeat!.IsAllowed, repeat.PaidBy));
        Assert.Equal(10, await SumAsync(local));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Acquire_RepeatedAfterALostAnswer_PaysOnce(int message)
    {
        await using var local = new LocalThrottle(Chain);
        Assert.False((await EngineOf(local, new(local.Buckets, message, null)).AcquireAsync(Job)).IsAllowed);
        await local.RunAsync("quota", "ann", new CreditOp(10, "room"));

        Assert.True((await local.AcquireAsync(Job)).IsAllowed);

        Assert.Equal(10, await SumAsync(local));
    }

    [Fact]
    public async Task Acquire_Overflowed_IsNotCountedAsRefused()
    {
        await using var local = new LocalThrottle(Chain);

        await local.AcquireAsync(Job);
        await local.AcquireAsync(Job);

        var rows = local.Instruments.Usage.Read().Select(row => (row.Rule, row.Counts.Allowed, row.Counts.Refused, row.Counts.Permits));
        Assert.Equal([("quota", 1, 0, 0), ("wallet", 1, 0, 10)], rows.Order());
    }

    private static ThrottleEngine EngineOf(LocalThrottle local, Interrupted buckets) =>
        new(local.Rules, buckets, local.Buckets.Clock, local.Instruments);

    private static async Task<long> SumAsync(LocalThrottle local) => (await local.InspectAsync("quota", "ann"))!.Value.Limiter.Remaining
        + (await local.InspectAsync("wallet", "ann"))!.Value.Limiter.Remaining;

    /// <summary>Runs an action after one message. Without an action, that answer and all later messages are lost.</summary>
    private sealed class Interrupted(IBuckets inner, int message, Func<Task>? meanwhile) : IBuckets
    {
        private int _sent;

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public async ValueTask<Answer<TResult>> RunAsync<TResult>(
            BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
        {
            var lost = Answer<TResult>.Failed(Failure.Of(FailureReason.NoAnswer));
            _sent++;
            var answer = _sent > message && meanwhile is null ? lost : await inner.RunAsync(call, op, cancellationToken);
            if (_sent != message)
            {
                return answer;
            }

            await (meanwhile?.Invoke() ?? Task.CompletedTask);
            return meanwhile is null ? lost : answer;
        }
    }
}
