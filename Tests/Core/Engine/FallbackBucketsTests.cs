using System.Diagnostics.Metrics;
using System.Text.Json;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>The buckets of the rule <c>login</c> can be cut off. Those of all other rules always answer.</summary>
public sealed class FallbackBucketsTests : IDisposable
{
    private static readonly Rule Login = LimitBy.SlidingLog("login", 3, "1m", "user") with { OnError = OnError.Local };
    private static readonly ThrottleRequest Ann = new([("user", "ann")]);

    private static readonly Rule[] Threes =
    [
        Login,
        LimitBy.TokenBucket("any", 3, "1/h"),
        LimitBy.Gcra("any", "1/h", 3),
        LimitBy.LeakyBucket("any", 3, "1/h"),
        LimitBy.FixedWindow("any", 3, "1d"),
        LimitBy.SlidingWindow("any", 3, "1h"),
        LimitBy.Concurrency("any", 3, "1m"),
    ];

    private readonly VirtualTimeProvider _time = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly LocalRules _rules = new([Login]);
    private readonly LocalThrottle _real;
    private readonly CuttableBuckets _link;
    private readonly FallbackBuckets _buckets;
    private readonly ThrottleInstruments _instruments;
    private readonly ThrottleEngine _throttle;

    public FallbackBucketsTests()
    {
        _real = new(_rules, new() { TimeProvider = _time });
        _link = new(_real.Buckets);
        _buckets = new(_link, _rules, _time, memoryBytes: 1_000_000);
        _instruments = new(this);
        _throttle = new(_rules, _buckets, new(_time), _instruments);
    }

    public void Dispose()
    {
        _buckets.Dispose();
        _instruments.Dispose();
        _real.Dispose();
    }

    [Theory]
    [InlineData("token-bucket")]
    [InlineData("gcra")]
    [InlineData("leaky-bucket")]
    [InlineData("fixed-window")]
    [InlineData("sliding-window")]
    [InlineData("sliding-log")]
    [InlineData("concurrency")]
    public async Task Link_Flaps_EachBucketGivesOneLimit(string algorithm)
    {
        _rules.Replace([Login with { Limit = Threes.Single(rule => rule.Limit.Algorithm == algorithm).Limit }]);
        var decisions = new List<Decision>();

        for (var call = 0; call < 20; call++)
        {
            _link.IsCut = call % 2 == 0;
            decisions.Add(await _throttle.AcquireAsync(call % 4 < 2 ? Ann : Ann with { Id = new($"{call}") }));
        }

        Assert.Equal(3, decisions.Count(decision => decision is { IsAllowed: true, IsLocal: true }));
        Assert.Equal(3, decisions.Count(decision => decision is { IsAllowed: true, IsLocal: false }));
        Assert.Equal(10, decisions.Count(decision => decision.IsLocal));
        Assert.All(decisions, decision => Assert.Null(decision.Error));
    }

    [Theory]
    [InlineData("decision")]
    [InlineData("decision with an id")]
    [InlineData("instant")]
    [InlineData("attributes alone")]
    [InlineData("id")]
    [InlineData("hold")]
    public async Task LocalPermits_ReturnedAfterTheOutage_GoToTheLocalBucket(string way)
    {
        await _throttle.AcquireAsync(Ann with { Cost = 3 });
        _time.Advance(TimeSpan.FromSeconds(2));
        var request = way is "decision" or "instant" or "attributes alone" ? Ann : Ann with { Id = new("one") };
        _link.IsCut = true;
        var granted = await _throttle.AcquireAsync(request);
        _link.IsCut = false;
        _time.Advance(TimeSpan.FromSeconds(5));

        var isReturned = way switch
        {
            "instant" => (await _throttle.ReturnAsync(request, granted.At)).IsReturned,
            "id" or "attributes alone" => (await _throttle.ReturnAsync(request)).IsReturned,
            "hold" => (await _throttle.SettleAsync(granted.Hold!, 0))[0].Settlement is { Charged: 0 },
            _ => await _throttle.ReturnAsync(granted),
        };

        Assert.True(isReturned);
        Assert.False((await _real.PeekAsync(Ann)).IsAllowed);
        _link.IsCut = true;
        Assert.True((await _throttle.AcquireAsync(Ann with { Cost = 3 })).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LocalPermits_RefundedThroughAnotherProcess_DoNotReachTheRealBucket(bool hasId)
    {
        await _throttle.AcquireAsync(Ann with { Cost = 3 });
        using var buckets = new FallbackBuckets(_real.Buckets, _rules, _time);
        var other = new ThrottleEngine(_rules, buckets, new(_time), _instruments);
        var request = hasId ? Ann with { Id = new("one") { IsOfRefund = true } } : Ann;
        _time.Advance(TimeSpan.FromTicks(12_345_678));
        _link.IsCut = true;
        var granted = await _throttle.AcquireAsync(request);

        var seconds = (decimal)(granted.At - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerSecond;
        var inDouble = JsonSerializer.Deserialize<double>(JsonSerializer.Serialize(seconds));
        var inJson = JsonSerializer.Deserialize<decimal>(JsonSerializer.Serialize(inDouble));
        var at = DateTimeOffset.UnixEpoch.AddTicks((long)(inJson * TimeSpan.TicksPerSecond));
        var refunded = await other.ReturnAsync(request, granted.At);
        var rounded = await other.ReturnAsync(request, at);

        Assert.True(refunded is { IsReturned: false, Error: null });
        Assert.False(rounded.IsReturned);
        Assert.False((await _real.PeekAsync(Ann)).IsAllowed);
    }

    [Theory]
    [InlineData("token-bucket")]
    [InlineData("gcra")]
    [InlineData("leaky-bucket")]
    [InlineData("fixed-window")]
    [InlineData("sliding-window")]
    [InlineData("sliding-log")]
    public async Task Permits_RefundedWithTheirInstant_GoToTheirOwnBucketAtAnyTime(string algorithm)
    {
        _rules.Replace([Login with { Limit = Threes.Single(rule => rule.Limit.Algorithm == algorithm).Limit }]);
        for (var tick = 0; tick < 30; tick++)
        {
            var user = new ThrottleRequest([("user", $"{tick}")], 3);
            _link.IsCut = true;
            var local = await _throttle.AcquireAsync(user);
            _link.IsCut = false;
            var real = await _throttle.AcquireAsync(user);
            _time.Advance(TimeSpan.FromTicks(TimeSpan.TicksPerMillisecond + 1));

            await _throttle.ReturnAsync(user, local.At);
            Assert.False((await _real.PeekAsync(user)).IsAllowed);
            await _throttle.ReturnAsync(user, real.At);
            var isRealFull = (await _real.PeekAsync(user)).IsAllowed;
            _link.IsCut = true;

            Assert.True((await _throttle.PeekAsync(user)).IsAllowed);
            Assert.True(isRealFull || tick == 0, $"tick {tick}");
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Request_CountedLocallyByOneRule_IsRefundedToTheRealBucketsOfTheOthers(bool hasId, bool isElsewhere)
    {
        using var buckets = new FallbackBuckets(_real.Buckets, _rules, _time);
        var refunding = isElsewhere ? new ThrottleEngine(_rules, buckets, new(_time), _instruments) : _throttle;
        for (var round = 0; round < 20; round++)
        {
            _rules.Replace([Login with { Id = $"a{round}" }, Login, Login with { Id = $"b{round}" }]);
            var user = new ThrottleRequest([("user", $"{round}")], 3);
            var request = user with { Id = hasId ? new("one") : null };
            await _real.AcquireAsync(user with { Rule = "login" });
            _link.IsCut = true;
            var granted = await _throttle.AcquireAsync(request);
            _link.IsCut = false;
            _time.Advance(TimeSpan.FromTicks(12_345_678));

            await refunding.ReturnAsync(request, granted.At);

            var levels = (await _real.PeekAsync(user with { Cost = 0 })).Rules.Select(rule => rule.Limiter.Remaining);
            Assert.Equal([3, 0, 3], levels);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(TimeSpan.TicksPerMicrosecond)]
    public async Task RealPermits_GrantedAtAnyTickOfAMillisecond_AreRefunded(long precision)
    {
        _rules.Replace([LimitBy.FixedWindow("login", 1, "1d", "user") with { OnError = OnError.Local }]);
        for (var tick = 0; tick < TimeSpan.TicksPerMillisecond; tick++)
        {
            var granted = await _throttle.AcquireAsync(Ann);
            _time.Advance(TimeSpan.FromTicks(1));

            var refunded = await _throttle.ReturnAsync(Ann, granted.At.AddTicks(-(granted.At.UtcTicks % precision)));

            Assert.True(granted.IsAllowed && refunded is { IsReturned: true, IsLocal: false }, $"tick {tick}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RealPermits_RefundedWithTheCallersOwnClock_ComeBackIfThatHasMicrosecondsOrThereIsAnId(bool hasId)
    {
        _rules.Replace([LimitBy.FixedWindow("login", 1, "1d", "user") with { OnError = OnError.Local }]);
        for (var step = 0; step < 400; step++)
        {
            var request = Ann with { Id = hasId ? new($"{step}") : null };
            await _throttle.AcquireAsync(request);

            var refunded = await _throttle.ReturnAsync(request, _time.GetUtcNow());

            Assert.True(refunded is { IsReturned: true, IsLocal: false }, $"step {step}");
            _time.Advance(TimeSpan.FromTicks(hasId ? 1 : TimeSpan.TicksPerMicrosecond));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SpacedCall_GrantedReallyAtAnyTick_IsRefundedAndStarted(bool isOtherLocal)
    {
        var spaced = Login with { Id = "spaced", Limit = new SpacingSpec(TimeSpan.FromMilliseconds(100).Ticks, Reservations: 3) };
        _rules.Replace([Login, spaced]);
        _link.IsCut = isOtherLocal;
        for (var tick = 0; tick < 700; tick++)
        {
            var call = new ThrottleRequest([("user", $"{tick}")]);
            var first = await _throttle.AcquireAsync(call);
            _time.Advance(TimeSpan.FromMilliseconds(2));
            await _throttle.ReturnAsync(call, first.At);
            var second = await _throttle.AcquireAsync(call);
            _time.Advance(TimeSpan.FromTicks((2 * TimeSpan.TicksPerMillisecond) + 1));

            Assert.True(second.IsAllowed, $"tick {tick}");
            Assert.Equal(PermitOutcome.Started, (await _throttle.StartAsync(second)).Outcome);
            Assert.True(await _throttle.ReportStartedAsync(call, second.At, TimeSpan.Zero), $"tick {tick}");
        }
    }

    [Fact]
    public async Task LocalPermits_RefundedElsewhereWithoutTheirInstant_StayWithinBothLimits()
    {
        using var buckets = new FallbackBuckets(_real.Buckets, _rules, _time);
        var other = new ThrottleEngine(_rules, buckets, new(_time), _instruments);
        var kept = 0;

        for (var call = 0; call < 60; call++)
        {
            _link.IsCut = call % 2 == 0;
            var isAllowed = (await _throttle.AcquireAsync(Ann)).IsAllowed;
            var isRefunded = isAllowed && _link.IsCut && (await other.ReturnAsync(Ann)).IsReturned;
            kept += isAllowed && !isRefunded ? 1 : 0;
        }

        Assert.Equal(6, kept);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Request_RepeatedAcrossAnOutage_IsRefundedToTheRealBucket(bool isLocalFirst, bool isDated)
    {
        var request = Ann with { Id = new("one") { IsOfRefund = true } };
        var answers = new List<Decision>();
        foreach (var isCut in (bool[])[isLocalFirst, !isLocalFirst])
        {
            _link.IsCut = isCut;
            answers.Add(await _throttle.AcquireAsync(request));
            _time.Advance(TimeSpan.FromSeconds(5));
        }

        _link.IsCut = false;
        await _throttle.ReturnAsync(request, isDated ? answers.Single(answer => !answer.IsLocal).At : null);

        Assert.Equal(3, (await _real.PeekAsync(Ann with { Cost = 0 })).Remaining);
    }

    [Fact]
    public async Task LocalPermits_RefundedInTheOutage_NeedNoRealBucket()
    {
        _link.IsCut = true;
        await _throttle.AcquireAsync(Ann);
        var granted = await _throttle.AcquireAsync(Ann);

        var refunded = await _throttle.ReturnAsync(Ann, granted.At);

        Assert.True(refunded is { IsReturned: true, IsLocal: true, Error: null, Remaining: 2 });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SpacedCalls_GrantedLocally_StartInTurn(bool keepsDecision)
    {
        _rules.Replace([Login with { Limit = new SpacingSpec(TimeSpan.FromMilliseconds(100).Ticks, Reservations: 3) }]);
        _time.Advance(TimeSpan.FromTicks(12_345));
        _link.IsCut = true;
        var call = Ann with { MaxWait = TimeSpan.FromSeconds(1) };
        Decision[] granted = [await _throttle.ReserveAsync(call), await _throttle.ReserveAsync(call), await _throttle.ReserveAsync(call)];

        var outcomes = new List<PermitOutcome>();
        foreach (var decision in granted)
        {
            var start = keepsDecision ? await _throttle.StartAsync(decision) : await _throttle.StartAsync(call, decision.At);
            outcomes.Add(start.Outcome);
        }

        Assert.Equal([PermitOutcome.Started, PermitOutcome.Wait, PermitOutcome.Wait], outcomes);
    }

    [Fact]
    public async Task RealPermits_ReturnedAfterAnOutage_GoToTheRealBucket()
    {
        var granted = await _throttle.AcquireAsync(Ann with { Cost = 3, Id = new("one") });
        _time.Advance(TimeSpan.FromSeconds(2));
        _link.IsCut = true;
        await _throttle.AcquireAsync(Ann with { Cost = 3 });
        _link.IsCut = false;

        Assert.True(await _throttle.ReturnAsync(granted));

        Assert.True((await _real.PeekAsync(Ann with { Cost = 3 })).IsAllowed);
        _link.IsCut = true;
        Assert.False((await _throttle.PeekAsync(Ann)).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_RefusedByOneRule_CostsTheOtherNothing(bool hasId)
    {
        _rules.Replace([Login, LimitBy.Credits("paid", 5, 5, "account")]);
        _link.IsCut = true;
        var calls = 0;

        Assert.Equal(3, await CountAsync("ann"));
        Assert.Equal(2, await CountAsync("bob"));
        Assert.True((await _throttle.PeekAsync(new([("user", "bob")]))).IsAllowed);
        Assert.False((await _throttle.PeekAsync(new([("user", "bob")], 2))).IsAllowed);

        async Task<int> CountAsync(string user)
        {
            var requests = Enumerable.Range(0, 6)
                .Select(_ => new ThrottleRequest([("user", user), ("account", "a")]) { Id = hasId ? new($"{calls++}") : null });
            return (await _throttle.ReserveEachAsync([.. requests])).Count(decision => decision.IsAllowed);
        }
    }

    [Fact]
    public async Task Request_RepeatedInAnOutage_CountsOnce()
    {
        _link.IsCut = true;
        await _throttle.AcquireAsync(Ann with { Id = new("one") });

        var repeat = await _throttle.AcquireAsync(Ann with { Id = new("one") });

        Assert.Equal((true, true, 2), (repeat.IsRepeated, repeat.IsLocal, repeat.Remaining));
    }

    [Fact]
    public async Task Lease_GrantedLocally_IsRenewedAndEndedAfterTheOutage()
    {
        _rules.Replace([LimitBy.Concurrency("login", 1, "1m", "user") with { OnError = OnError.Local }]);
        _link.IsCut = true;
        var lease = (await _throttle.AcquireAsync(Ann)).Lease!;
        var waiting = _throttle.AcquireAsync(Ann with { MaxWait = TimeSpan.FromSeconds(30) }).AsTask();
        _link.IsCut = false;

        Assert.NotNull(await _throttle.RenewLeaseAsync(lease));
        Assert.False(waiting.IsCompleted);
        Assert.True(await _throttle.EndLeaseAsync(lease));

        Assert.True(await waiting is { IsAllowed: true, IsLocal: true });
    }

    [Fact]
    public async Task Caller_ThatMayWait_GetsALaterInstant()
    {
        var login = LimitBy.TokenBucket("login", 1, "1/s", "user") with { OnError = OnError.Local };
        _rules.Replace([login, LimitBy.TokenBucket("all", 9, "1/s")]);
        _link.IsCut = true;
        var decisions = new List<Decision>();

        for (var call = 0; call < 3; call++)
        {
            decisions.Add(await _throttle.ReserveAsync(Ann with { MaxWait = TimeSpan.FromSeconds(1.5) }));
        }

        Assert.Equal([(true, 0), (true, 1), (false, 0)], decisions.Select(decision => (decision.IsAllowed, decision.Delay.TotalSeconds)));
        Assert.All(decisions, decision => Assert.True(decision.IsLocal));
    }

    [Fact]
    public async Task Key_WithAnOverrideAndOtherSpellings_HasOneLocalCount()
    {
        _rules.Replace([LimitBy.SlidingLog("login", 3, "1d", "authorization") with { OnError = OnError.Local }]);
        await _rules.SetOverrideAsync(new("login", "Bearer T", LimitBy.SlidingLog("any", 5, "1d").Limit, EditNote.Program));
        _link.IsCut = true;
        string[] schemes = ["Bearer", "bearer", "BEARER", "bEarer", "beArer", "beaRer", "bearEr"];
        var requests = schemes.Select(scheme => new ThrottleRequest([("authorization", $"{scheme} T")]));

        var decisions = await _throttle.ReserveEachAsync([.. requests]);

        Assert.Equal(5, decisions.Count(decision => decision.IsAllowed));
    }

    [Fact]
    public async Task Keys_BeyondTheMemory_FailOpenAndFreeNobody()
    {
        _link.IsCut = true;
        await _throttle.AcquireAsync(Ann with { Cost = 3 });
        var requests = Enumerable.Range(0, 30_000).Select(user => new ThrottleRequest([("user", $"{user}")]));

        var flood = await _throttle.ReserveEachAsync([.. requests]);

        Assert.True(flood[0].IsLocal);
        Assert.True(flood[^1] is { IsAllowed: true, IsLocal: false, Error.Reason: FailureReason.OwnerUnreachable });
        Assert.False((await _throttle.AcquireAsync(Ann)).IsAllowed);
    }

    [Fact]
    public async Task LocalAnswers_AreCountedByOutcome()
    {
        var outcomes = new List<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == _instruments.Meter && instrument.Name == "throttle.decisions.local")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => outcomes.Add(tags[1].Value));
        listener.Start();

        await _throttle.AcquireAsync(Ann);
        _link.IsCut = true;
        await _throttle.AcquireAsync(Ann with { Cost = 3 });
        await _throttle.AcquireAsync(Ann);

        Assert.Equal(["allowed", "refused"], outcomes);
    }

    [Fact]
    public void Rules_ThatCannotBeCountedLocally_AreRefused()
    {
        Rule[][] sets =
        [
            [LimitBy.Credits("paid", 5, 5, "user") with { OnError = OnError.Local }],
            [LimitBy.Queue("mail", 5, "1/s", "user") with { OnError = OnError.Local }],
            [Login with { Overflow = "paid" }, LimitBy.Credits("paid", 5, 5, "user")],
            [Login with { Id = "first", OnError = OnError.Deny, Overflow = "login" }, Login],
        ];

        Assert.All(sets, rules => Assert.Contains("local", Assert.Throws<InvalidRulesException>(() => new RuleSet(rules)).Message));
    }

    private sealed class CuttableBuckets(IBuckets inner) : IBuckets
    {
        private static readonly Failure Cut = Failure.Of(FailureReason.OwnerUnreachable);

        public bool IsCut { get; set; }

        bool IBuckets.AreRemote => true;

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) => Fails(call)
            ? new(Answer<LimiterDecision>.Failed(Cut))
            : inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
            Fails(call) ? new(Answer<TResult>.Failed(Cut)) : inner.RunAsync(call, op, cancellationToken);

        async ValueTask<bool> IBuckets.AnswerAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken)
        {
            foreach (var place in requests.SelectMany(all.PlacesOf))
            {
                all.Answers[place] = await AcquireAsync(all.Calls[place], all.MaxWaitTicks, waitUntilDue: false, cancellationToken);
            }

            return false;
        }

        private bool Fails(in BucketCall call) => IsCut && call.Rule.Id == "login";
    }
}
