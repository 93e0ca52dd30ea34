using Microsoft.Extensions.Options;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Client;

/// <summary>A client that takes permits ahead, with a bucket in place of a cluster.</summary>
public sealed class PrefetcherTests : IDisposable
{
    private static readonly Rule Hot = LimitBy.TokenBucket("hot", 1_000, "1000/s");

    private static readonly Rule[] SlowLimits =
    [
        LimitBy.TokenBucket("hot", 600, "600/m"),
        LimitBy.TokenBucket("hot", 600, "1/h") with { Durability = Durability.Memory },
        LimitBy.LeakyBucket("hot", 600, "600/m"),
        LimitBy.FixedWindow("hot", 600, "1m"),
        LimitBy.SlidingWindow("hot", 600, "1m"),
        Hot with { Limit = new GcraSpec(new(600, Ticks.PerSecond * 60), 600) },
        Hot with { Limit = new TokenBucketSpec([new(500, new(1_000, Ticks.PerSecond)), new(600, new(10, Ticks.PerSecond))]) },
    ];

    private readonly VirtualTimeProvider _time = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private Prefetcher? _prefetcher;

    public static TheoryData<int> SlowLimitNumbers => [.. Enumerable.Range(0, SlowLimits.Length)];

    private long Now => _time.GetTimestamp();

    public void Dispose() => _prefetcher?.Dispose();

    [Theory]
    [InlineData(1_000, "1000/s")]
    [InlineData(100, "1000/s")]
    [InlineData(10, "10/s")]
    [InlineData(1, "1/s")]
    public void Ask_FarBeyondTheLimit_UsesAllOfItWithFewMessages(long capacity, string refill)
    {
        var client = Client(LimitBy.TokenBucket("hot", capacity, refill));

        client.Ask(calls: 100_000, every: TimeSpan.FromMicroseconds(100));

        // Permits may wait for the next refill, and an interval passes before the client takes permits ahead.
        Assert.InRange(client.Admitted, client.Allowed * 95 / 100, client.Allowed);
        Assert.InRange(client.Messages, 1, 6_000);
    }

    [Theory]
    [InlineData(500)]
    [InlineData(900)]
    public void Ask_WithinTheLimit_IsNeverRefused(int callsPerSecond)
    {
        var client = Client(Hot);

        client.Ask(calls: 10_000, every: TimeSpan.FromSeconds(1) / callsPerSecond);

        Assert.Equal(10_000, client.Admitted);
        Assert.InRange(client.Messages, 1, 2_000);
    }

    [Theory]
    [MemberData(nameof(SlowLimitNumbers))]
    public void Ask_InABurstUnderASlowLimit_IsRefusedOnlyWhenTheLimitIsUsed(int number)
    {
        var client = Client(SlowLimits[number]);

        client.Ask(calls: 600, every: TimeSpan.FromMilliseconds(1));

        Assert.Equal(600, client.Admitted);
    }

    [Theory]
    [MemberData(nameof(SlowLimitNumbers))]
    public void Move_OfABucketUnderASlowLimit_LosesNoPermit(int number)
    {
        var client = Client(SlowLimits[number]);
        client.Ask(calls: 200, every: TimeSpan.FromMilliseconds(1));

        client.Buckets.Move();
        _time.Advance(TimeSpan.FromMilliseconds(200));

        Assert.Equal(client.Allowed - client.Admitted, client.Buckets.Remaining);
    }

    [Fact]
    public void Ask_FarFasterThanTheRefill_HoldsAtMostOneSecondOfIt()
    {
        var client = Client(LimitBy.TokenBucket("hot", 100_000, "300/s") with { Durability = Durability.Memory });

        for (var i = 0; i < 30; i++)
        {
            client.Ask(calls: 1_000, every: TimeSpan.FromMicroseconds(10));
            Assert.InRange(client.Allowed - client.Admitted - client.Buckets.Remaining, 0, 300);
        }

        Assert.InRange(client.Messages, 1, 10_000);
    }

    [Fact]
    public void Ask_Seldom_TakesNothingAhead()
    {
        var client = Client(Hot);

        client.Ask(calls: 1_000, every: TimeSpan.FromMilliseconds(10));

        Assert.Equal((1_000, 0), (client.Messages, client.Buckets.Runs));
    }

    [Fact]
    public void Ask_BurstAtOneInstant_TakesNothingAhead()
    {
        var client = Client(Hot);

        client.Ask(calls: 500, every: TimeSpan.Zero);

        Assert.Equal((500, 0), (client.Messages, client.Buckets.Runs));
    }

    [Fact]
    public void Ask_RuleWithANumber_HoldsThatManyFromTheSecondCallOn()
    {
        var client = Client(Hot with { Prefetch = new(100) });

        client.Ask(calls: 2, every: TimeSpan.Zero);

        Assert.Equal(898, client.Buckets.Remaining);
    }

    [Fact]
    public void Remaining_OfPrefetchedPermits_CountsTheClientsOwnCalls()
    {
        var client = Client(Hot with { Prefetch = new(100) });

        client.Ask(calls: 2, every: TimeSpan.Zero);

        for (var left = 997; left > 950; left--)
        {
            var decision = client.AskOnce();
            Assert.Equal((true, left, Now), (decision.IsAllowed, decision.Remaining, decision.Grant.ValidAt));
        }
    }

    [Fact]
    public void Stop_Asking_ReturnsPermitsSoon()
    {
        var client = Client(Hot with { Prefetch = new(100) });
        client.Ask(calls: 2, every: TimeSpan.Zero);

        _time.Advance(TimeSpan.FromMilliseconds(99));
        Assert.Equal(900, client.Buckets.Remaining);
        _time.Advance(TimeSpan.FromMilliseconds(51));
        Assert.Equal(1_000, client.Buckets.Remaining);
        Assert.Equal(0, _time.TimerCount);
    }

    [Fact]
    public async Task Stop_OfTheHost_ReturnsPermitsAtOnce()
    {
        var client = Client(Hot with { Prefetch = new(100) });
        client.Ask(calls: 2, every: TimeSpan.Zero);

        await _prefetcher!.StopAsync(CancellationToken.None);

        Assert.Equal(998, client.Buckets.Remaining);
        client.Ask(calls: 10, every: TimeSpan.Zero);
        Assert.Equal(988, client.Buckets.Remaining);
    }

    [Fact]
    public async Task Stop_AfterTheHostsTimeout_ReturnsPermitsWithoutWaiting()
    {
        var client = Client(Hot with { Prefetch = new(100) });
        client.Ask(calls: 2, every: TimeSpan.Zero);
        client.Buckets.IsSilent = true;

        await _prefetcher!.StopAsync(new(canceled: true)).WaitAsync(Patience.OfTest);

        Assert.Equal(998, client.Buckets.Remaining);
    }

    [Fact]
    public void Ask_UnderAnEditedRule_ReturnsPermitsFirst()
    {
        var client = Client(Hot with { Prefetch = new(100) });
        client.Ask(calls: 2, every: TimeSpan.Zero);

        client.Use(Hot with { Prefetch = Prefetch.Off });
        client.Ask(calls: 1, every: TimeSpan.Zero);

        Assert.Equal(997, client.Buckets.Remaining);
    }

    [Fact]
    public void Ask_OtherRuleEdited_KeepsPermits()
    {
        var rule = Hot with { Prefetch = new(100) };
        var client = Client(rule);
        client.Ask(calls: 2, every: TimeSpan.Zero);
        var messages = client.Messages;

        client.Use(rule with { Match = [] });
        client.Ask(calls: 10, every: TimeSpan.Zero);

        Assert.Equal(messages, client.Messages);
    }

    [Fact]
    public void Ask_MaxPrefetchIsZero_AsksTheBucketEachTime()
    {
        var client = Client(Hot with { Prefetch = new(100) }, maxPrefetch: 0);

        client.Ask(calls: 1_000, every: TimeSpan.FromMilliseconds(1));

        Assert.Equal((1_000, 0), (client.Messages, client.Buckets.Runs));
    }

    [Fact]
    public void Ask_RefillsFail_IsAnsweredByTheBucket()
    {
        var client = Client(Hot with { Prefetch = new(100) });
        client.Buckets.IsBroken = true;

        client.Ask(calls: 900, every: TimeSpan.FromMilliseconds(1));

        Assert.Equal(900, client.Admitted);
        Assert.InRange(client.Buckets.Runs, 1, 20);
    }

    private AskingClient Client(Rule rule, long maxPrefetch = 1_000_000)
    {
        _prefetcher = new(Options.Create(new ThrottleClientOptions { MaxPrefetch = maxPrefetch }), _time);
        var buckets = new OneBucket(rule.Limit, _time);
        _prefetcher.Use(buckets);
        return new(_prefetcher, buckets, _time, rule);
    }

    /// <summary>Calls for one key, and a witness that sees each admitted call at its instant and must allow it.</summary>
    private sealed class AskingClient(Prefetcher prefetcher, OneBucket buckets, VirtualTimeProvider time, Rule rule)
    {
        private readonly KnownBucket _known = new(null!);
        private readonly Bucket _witness = Bucket.Create(rule.Limit, time.GetTimestamp());
        private BucketCall _call = new(new([rule], 1), 0, "", 1);
        private int _direct;

        public OneBucket Buckets => buckets;

        public long Admitted { get; private set; }

        /// <summary>The permits that the bucket could have granted so far.</summary>
        public long Allowed => Admitted + _witness.Peek(0, time.GetTimestamp()).Remaining;

        public int Messages => _direct + buckets.Runs;

        public void Use(Rule edited) => _call = new(new([edited], _call.Set.Version + 1), 0, "", 1);

        public void Ask(int calls, TimeSpan every)
        {
            for (var i = 0; i < calls; i++)
            {
                Admitted += AskOnce().IsAllowed ? 1 : 0;
                time.Advance(every);
            }
        }

        public LimiterDecision AskOnce()
        {
            if (!prefetcher.TryAcquire(_known, _call, out var decision))
            {
                _direct++;
                decision = prefetcher.Learn(_known, 1, new(buckets.Acquire(1))).Value;
            }

            Assert.True(!decision.IsAllowed || _witness.Acquire(1, time.GetTimestamp()).IsAllowed, "More is admitted than one bucket allows.");
            return decision;
        }
    }

    private sealed class OneBucket(LimiterSpec spec, VirtualTimeProvider time) : IBuckets
    {
        private Bucket _bucket = Bucket.Create(spec, time.GetTimestamp());

        public int Runs { get; private set; }

        public bool IsBroken { get; set; }

        public bool IsSilent { get; set; }

        public long Remaining => _bucket.Peek(0, time.GetTimestamp()).Remaining;

        public void Move() => _bucket = Bucket.Restore(spec, _bucket.Save());

        public LimiterDecision Acquire(long permits) => _bucket.Acquire(permits, time.GetTimestamp());

        public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
        {
            Runs++;
            if (IsSilent)
            {
                _bucket.Run(op, time.GetTimestamp());
                return new(new TaskCompletionSource<Answer<TResult>>().Task);
            }

            return new(IsBroken ? Answer<TResult>.Failed(Failure.Of(FailureReason.NoAnswer)) : new(_bucket.Run(op, time.GetTimestamp())));
        }

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
