using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A lease that renews itself keeps its place through edits and outages, and is not renewed more often than needed.</summary>
public sealed class LeaseRenewalTests : IDisposable
{
    private readonly VirtualTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly LocalThrottle _local;
    private readonly FlakyThrottle _throttle;

    public LeaseRenewalTests()
    {
        _local = new([LimitBy.Concurrency("jobs", 1, "30s", "user")], new LocalThrottleOptions { TimeProvider = _clock });
        _throttle = new(_local);
    }

    public void Dispose() => _local.Dispose();

    [Theory]
    [InlineData("50ms")]
    [InlineData("2s")]
    [InlineData("9s")]
    [InlineData("10s")]
    [InlineData("21s")]
    [InlineData("1h")]
    public async Task Lease_WhoseLengthIsEdited_KeepsItsPlace(string length)
    {
        await using var lease = await _throttle.LeaseAsync([("user", "1")]);

        await _local.Rules.ReplaceAsync([LimitBy.Concurrency("jobs", 1, length, "user")]);

        await AssertHeldAsync(seconds: 90);
    }

    [Fact]
    public async Task Lease_ThatIsLongAgain_IsRenewedAtItsFirstPace()
    {
        await using var lease = await _throttle.LeaseAsync([("user", "1")]);
        await _local.Rules.ReplaceAsync([LimitBy.Concurrency("jobs", 1, "1s", "user")]);
        await AssertHeldAsync(seconds: 20);
        await _local.Rules.ReplaceAsync([LimitBy.Concurrency("jobs", 1, "30s", "user")]);
        await AssertHeldAsync(seconds: 1);

        await AssertFirstPaceAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(9)]
    public async Task Lease_InAnOutageOfHalfItsLength_KeepsItsPlace(int startsAfter)
    {
        await using var lease = await _throttle.LeaseAsync([("user", "1")]);
        await AssertHeldAsync(startsAfter);

        _throttle.IsDown = true;
        await AssertHeldAsync(seconds: 15);
        _throttle.IsDown = false;

        await AssertHeldAsync(seconds: 30);
        await AssertFirstPaceAsync();
    }

    [Fact]
    public async Task Lease_WhoseBucketsClockStandsStill_CausesNoFlood()
    {
        var ownClock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch.AddYears(1));
        var decision = await _throttle.AcquireAsync([("user", "1")]);
        await using var lease = new PermitLease(_throttle, decision, ownClock);

        ownClock.Advance(TimeSpan.FromMinutes(10));

        Assert.InRange(_throttle.Renewals, 59, 90);
    }

    [Theory]
    [InlineData(RuleMode.Enforce)]
    [InlineData(RuleMode.Shadow)]
    public async Task Renewal_UnderASilentRule_DelaysNoOtherRule(RuleMode mode)
    {
        var silent = LimitBy.Concurrency("silent", 1, "1h", "user") with { Mode = mode };
        await _local.Rules.ReplaceAsync([silent, LimitBy.Concurrency("jobs", 1, "30s", "user")]);
        var held = await _local.AcquireAsync([("user", "1")]);
        var buckets = new SilentBuckets(_local.Buckets);
        using var instruments = new ThrottleInstruments(buckets);
        var engine = new ThrottleEngine(_local.Rules, buckets, new MonotonicClock(_clock), instruments);
        await AssertHeldAsync(seconds: 20);

        var renewing = engine.RenewLeaseAsync(held.Lease!);

        await AssertHeldAsync(seconds: 20);
        buckets.Answers.SetResult();
        Assert.NotNull(await renewing);
    }

    private async Task AssertHeldAsync(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            var state = await _local.InspectAsync("jobs", "1");
            Assert.True(state!.Value.Limiter.Remaining == 0, $"The place is free at {_clock.GetUtcNow():mm:ss}.");
        }
    }

    private async Task AssertFirstPaceAsync()
    {
        var before = _throttle.Renewals;
        await AssertHeldAsync(seconds: 60);
        Assert.Equal(6, _throttle.Renewals - before);
    }

    private sealed class FlakyThrottle(IThrottle inner) : DelegatingThrottle
    {
        public bool IsDown { get; set; }

        public int Renewals { get; private set; }

        protected override IThrottle Inner => inner;

        public override ValueTask<DateTimeOffset?> RenewLeaseAsync(string lease, CancellationToken cancellationToken = default)
        {
            Renewals++;
            return IsDown ? default : inner.RenewLeaseAsync(lease, cancellationToken);
        }
    }

    private sealed class SilentBuckets(IBuckets inner) : IBuckets
    {
        public TaskCompletionSource Answers { get; } = new();

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            inner.AcquireAllAsync(calls, maxWaitTicks, waitUntilDue, cancellationToken);

        public async ValueTask<Answer<TResult>> RunAsync<TResult>(
            BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
        {
            if (call.Rule.Id == "silent")
            {
                await Answers.Task;
            }

            return await inner.RunAsync(call, op, cancellationToken);
        }
    }
}
