using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>Callers whose process stands still beyond their instant.</summary>
public sealed class StalledCallerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly ThrottleRequest Patient = new([], 1, TimeSpan.FromMinutes(30));

    internal static readonly Dictionary<string, Rule> OneASecond = new()
    {
        ["token-bucket"] = LimitBy.TokenBucket("rate", 1, "1/s"),
        ["gcra"] = LimitBy.Gcra("rate", "1/s", 1),
        ["leaky-bucket"] = LimitBy.LeakyBucket("rate", 1, "1/s"),
        ["fixed-window"] = LimitBy.FixedWindow("rate", 1, "1s"),
        ["sliding-log"] = LimitBy.SlidingLog("rate", 1, "1s"),
        ["queue"] = LimitBy.Queue("rate", 10, "1/s"),
    };

    private static readonly Rule[] Payers =
        [LimitBy.FixedWindow("day", 100, "1d"), LimitBy.TokenBucket("month", 100, "100/30d"), LimitBy.Credits("paid", 100, 100)];

    private readonly StallingTime _time = new();

    public static TheoryData<string, bool, bool> Kinds()
    {
        var kinds = new TheoryData<string, bool, bool>();
        foreach (var algorithm in OneASecond.Keys)
        {
            kinds.Add(algorithm, false, false);
            kinds.Add(algorithm, false, true);
            kinds.Add(algorithm, true, false);
            kinds.Add(algorithm, true, true);
        }

        return kinds;
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Acquire_LongAfterItsInstant_WaitsForAnotherAndPaysOnce(string algorithm, bool hasPayers, bool hasId)
    {
        Rule[] payers = hasPayers ? Payers : [];
        using var throttle = Throttle([OneASecond[algorithm], .. payers]);
        await throttle.AcquireAsync([]);
        var stalled = throttle.AcquireAsync(Patient with { Id = hasId ? new("stalled") : null }).AsTask();
        _time.Pass(TimeSpan.FromMinutes(4));
        var newcomer = await throttle.AcquireAsync([]);

        var waitsAgain = NextWait(isInQueue: !hasPayers && !hasId);
        _time.FireDue();
        Assert.Same(waitsAgain, await Task.WhenAny(stalled, waitsAgain).WaitAsync(Patience.OfTest));
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller goes");

        var decision = await stalled;
        Assert.Equal((true, true, newcomer.At + Second), (newcomer.IsAllowed, decision.IsAllowed, decision.At));
        foreach (var payer in payers)
        {
            Assert.Equal(97, (await throttle.InspectAsync(payer.Id, ""))!.Value.Limiter.Remaining);
        }
    }

    [Fact]
    public async Task Acquire_RepeatOfACancelledCallLongAfterItsInstant_WaitsForAnotherAndPaysOnce()
    {
        using var throttle = Throttle([OneASecond["sliding-log"], .. Payers]);
        await throttle.AcquireAsync([]);
        using var leaving = new CancellationTokenSource();
        var first = throttle.AcquireAsync(Patient with { Id = new("stalled") }, leaving.Token).AsTask();
        var repeat = throttle.AcquireAsync(Patient with { Id = new("stalled") }).AsTask();
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _time.Pass(TimeSpan.FromMinutes(4));
        var newcomer = await throttle.AcquireAsync([]);

        var waitsAgain = NextWait(isInQueue: false);
        _time.FireDue();
        Assert.Same(waitsAgain, await Task.WhenAny(repeat, waitsAgain).WaitAsync(Patience.OfTest));
        _time.Pass(Second);
        await _time.FireUntilAsync(repeat, "the caller goes");

        Assert.Equal(newcomer.At + Second, (await repeat).At);
        Assert.Equal(97, (await throttle.InspectAsync("paid", ""))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData("override", false)]
    [InlineData("override", true)]
    [InlineData("plan", false)]
    [InlineData("plan", true)]
    [InlineData("algorithm", false)]
    [InlineData("algorithm", true)]
    [InlineData("rollback", false)]
    [InlineData("rollback", true)]
    public async Task Acquire_EditedDuringTheStall_WaitsForAnotherInstantAndPaysOnce(string edit, bool hasId)
    {
        var log = OneASecond["sliding-log"];
        var rate = OneASecond["token-bucket"] with { Plans = new("plan", [new("pro", log.Limit)]) };
        using var throttle = Throttle([rate, .. Payers]);
        await throttle.AcquireAsync([]);
        var stalled = throttle.AcquireAsync(Patient with { Id = hasId ? new("stalled") : null }).AsTask();
        _time.Pass(2 * Second);

        await (edit switch
        {
            "override" => throttle.Rules.SetOverrideAsync(new(rate.Id, "", log.Limit, EditNote.Program)).AsTask(),
            "plan" => throttle.Rules.SetOverrideAsync(KeyOverride.OfPlan(rate.Id, "", "pro", EditNote.Program)).AsTask(),
            "algorithm" => throttle.Rules.ReplaceAsync([log, .. Payers]).AsTask(),
            _ => RollBackAsync(throttle.Rules, [log, Payers[^1]]),
        });
        _time.Pass(2 * Second);
        var newcomer = await throttle.AcquireAsync([]);
        var waitsAgain = NextWait(isInQueue: false);
        _time.FireDue();
        Assert.Same(waitsAgain, await Task.WhenAny(stalled, waitsAgain).WaitAsync(Patience.OfTest));
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller goes");

        Assert.Equal((true, newcomer.At + Second), (newcomer.IsAllowed, (await stalled).At));
        foreach (var payer in Payers)
        {
            Assert.Equal((payer.Id, 97), (payer.Id, (await throttle.InspectAsync(payer.Id, ""))!.Value.Limiter.Remaining));
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Acquire_LateOnlyForTheShorterRate_LosesNothingOfTheLonger(bool hasId, bool hasReservation)
    {
        var rates = new TokenBucketSpec([new(1, Rate.Parse("1/s")), new(24, Rate.Parse("24/d"))]);
        using var throttle = Throttle(new Rule { Id = "rate", Limit = rates });
        var start = _time.GetUtcNow();
        await throttle.AcquireAsync([]);
        _time.Pass(Second / 2);
        var stalled = throttle.AcquireAsync(Patient with { Id = hasId ? new("stalled") : null }).AsTask();
        _time.Pass(3 * Second);
        await throttle.AcquireAsync([]);
        _time.Pass(Second / 2);
        await throttle.ReserveAsync(Patient with { Cost = hasReservation ? 1 : 0 });

        var waitsAgain = NextWait(isInQueue: !hasId);
        _time.FireDue();
        await waitsAgain.WaitAsync(Patience.OfTest);
        _time.Pass(hasReservation ? 1.5 * Second : Second / 2);
        await _time.FireUntilAsync(stalled, "the caller goes");

        var fullAt = _time.GetUtcNow() + (await throttle.InspectAsync("rate", ""))!.Value.ResetAfter;
        Assert.Equal((true, start.AddHours(hasReservation ? 4 : 3)), ((await stalled).IsAllowed, fullAt));
    }

    [Theory]
    [InlineData("token-bucket")]
    [InlineData("sliding-log")]
    public async Task Acquire_AtItsTurnAfterAPause_IsNotTakenForLate(string algorithm)
    {
        using var throttle = Throttle(OneASecond[algorithm]);
        await throttle.PauseAsync(Patient, Second);
        _time.Pass(Second);
        var first = await throttle.AcquireAsync(Patient);
        var waiting = Enumerable.Range(0, 4).Select(_ => throttle.AcquireAsync(Patient).AsTask()).ToList();

        for (var turn = 1; turn <= waiting.Count; turn++)
        {
            var waitsAgain = _time.NextTimer();
            _time.Pass(Second);
            _time.FireDue();
            var next = waiting[turn - 1];
            Assert.Same(next, await Task.WhenAny(next, waitsAgain).WaitAsync(Patience.OfTest));
            Assert.Equal(first.At + (turn * Second), (await next).At);
        }
    }

    [Theory]
    [InlineData("sliding-log")]
    [InlineData("token-bucket")]
    public async Task Acquire_StalledBeyondTheLifeOfItsIdUnderRatesAlone_WaitsForAnotherInstant(string algorithm)
    {
        using var throttle = Throttle(OneASecond[algorithm], LimitBy.TokenBucket("wide", 100, "100/s"));
        await throttle.AcquireAsync([]);
        var stalled = throttle.AcquireAsync(Patient with { Id = new("stalled") }).AsTask();
        _time.Pass(RequestId.DefaultLifetime + (2 * Second));
        var newcomer = await throttle.AcquireAsync([]);

        var waitsAgain = NextWait(isInQueue: false);
        _time.FireDue();
        Assert.Same(waitsAgain, await Task.WhenAny(stalled, waitsAgain).WaitAsync(Patience.OfTest));
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller goes");

        Assert.Equal(newcomer.At + Second, (await stalled).At);
    }

    [Theory]
    [InlineData("credits", "plain")]
    [InlineData("credits", "hold")]
    [InlineData("credits", "hold that returns itself")]
    [InlineData("overflow", "plain")]
    [InlineData("overflow", "hold")]
    [InlineData("quotas and credits", "hold")]
    [InlineData("quotas and credits", "hold that returns itself")]
    public async Task Acquire_StalledBeyondAnIdThatItsPayersStillKnow_WaitsForAnotherInstantAndPaysOnce(string payer, string kind)
    {
        Rule[] payers = payer == "quotas and credits" ? Payers : [Payers[^1]];
        Rule[] free = payer == "overflow" ? [LimitBy.Credits("free", 1, 0) with { Overflow = "paid" }] : [];
        using var throttle = Throttle([OneASecond["sliding-log"], .. free, .. payers]);
        await throttle.AcquireAsync([]);
        var onExpiry = kind == "hold that returns itself" ? OnExpiry.Return : OnExpiry.Keep;
        var id = new RequestId("stalled") { IsHold = kind != "plain", OnExpiry = onExpiry };
        var stalled = throttle.AcquireAsync(Patient with { Id = id }).AsTask();
        _time.Pass(RequestId.DefaultLifetime + (2 * Second));
        var newcomer = await throttle.AcquireAsync([]);

        var waitsAgain = NextWait(isInQueue: false);
        _time.FireDue();
        Assert.Same(waitsAgain, await Task.WhenAny(stalled, waitsAgain).WaitAsync(Patience.OfTest));
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller goes");

        Assert.Equal(newcomer.At + Second, (await stalled).At);
        foreach (var rule in payers)
        {
            Assert.Equal((rule.Id, 97), (rule.Id, (await throttle.InspectAsync(rule.Id, ""))!.Value.Limiter.Remaining));
        }
    }

    [Fact]
    public async Task Acquire_BlockedAndStalledBeyondTheLifeOfItsId_IsRefusedAndGetsItsCreditsBack()
    {
        using var throttle = Throttle(OneASecond["sliding-log"], Payers[^1]);
        await throttle.AcquireAsync([]);
        var stalled = throttle.AcquireAsync(Patient with { Id = new("stalled") }).AsTask();
        await throttle.Rules.SetOverrideAsync(new("rate", "", new BlockSpec(), EditNote.Program));

        _time.Pass(RequestId.DefaultLifetime + (2 * Second));
        _time.FireDue();

        Assert.False((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(99, (await throttle.InspectAsync("paid", ""))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Acquire_BlockThatArrivesDuringTheLastCheck_IsRefusedAndPaysNothing()
    {
        using var throttle = Throttle(OneASecond["sliding-log"], Payers[^1]);
        var buckets = new BlockingAtRead(throttle);
        var engine = new ThrottleEngine(throttle.Rules, buckets, throttle.Buckets.Clock, throttle.Instruments);
        await throttle.AcquireAsync([]);
        var waiting = engine.AcquireAsync(Patient).AsTask();

        _time.Pass(Second);
        _time.FireDue();

        Assert.False((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(99, (await throttle.InspectAsync("paid", ""))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData("1s", 1000, 100)]
    [InlineData("10ms", 10, 100)]
    [InlineData("1m", 60_000, 6000)]
    public async Task Acquire_WithinTheTolerance_KeepsItsInstant(string window, int dueMs, int lateMs)
    {
        using var throttle = Throttle(LimitBy.SlidingLog("rate", 1, window));
        var first = await throttle.AcquireAsync([]);
        var waiting = throttle.AcquireAsync(Patient).AsTask();

        _time.Pass(TimeSpan.FromMilliseconds(dueMs + lateMs));
        _time.FireDue();

        Assert.Equal(first.At.AddMilliseconds(dueMs), (await waiting.WaitAsync(Patience.OfTest)).At);
    }

    [Fact]
    public async Task Acquire_AfterItsWaitInAnUnusedBucket_GoesAndCountsThen()
    {
        using var throttle = Throttle(OneASecond["token-bucket"]);
        await throttle.AcquireAsync([]);
        var stalled = throttle.AcquireAsync(Patient with { MaxWait = Second }).AsTask();

        _time.Pass(5 * Second);
        _time.FireDue();

        Assert.True((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(Second, (await throttle.AcquireAsync([])).RetryAfter);
    }

    [Fact]
    public async Task Repeat_ThatWaitsForALeaseLongAfterItsInstant_KeepsItsPlaceInLine()
    {
        using var throttle = Throttle(LimitBy.SlidingLog("rate", 10, "1s"), LimitBy.Concurrency("places", 1, "1h"));
        var request = Patient with { Id = new("job") };
        var first = await throttle.AcquireAsync(request);
        await throttle.EndLeaseAsync(first.Lease!);
        var other = await throttle.AcquireAsync([]);
        _time.Pass(Second);
        var repeat = throttle.AcquireAsync(request).AsTask();
        var behind = throttle.AcquireAsync(Patient).AsTask();

        _time.Pass(5 * Second);
        await throttle.EndLeaseAsync(other.Lease!);

        Assert.Same(repeat, await Task.WhenAny(repeat, behind).WaitAsync(Patience.OfTest));
        Assert.True((await repeat).IsAllowed);
    }

    [Fact]
    public void Lateness_OfAllCallersForSomeTime_IsUsualUntilOneIsPunctual()
    {
        var usual = new UsualLateness(new(_time), punctualTicks: 100 * TimeSpan.TicksPerMillisecond);
        var call = new BucketCall(new LocalRules([OneASecond["sliding-log"]]).Current, 0, "", 1);
        long Note(int milliseconds) => usual.Note(call, milliseconds * TimeSpan.TicksPerMillisecond) / TimeSpan.TicksPerMillisecond;

        var atFirst = Note(300);
        _time.Pass(5 * Second);

        Assert.Equal([0, 300, 200, 0, 0], [atFirst, Note(400), Note(200), Note(100), Note(300)]);
    }

    [Fact]
    public void Retries_FarBelowTheLimit_CoverOneStallButNoLastingOverload()
    {
        const int Callers = 2 * LateRetries.Burst;
        var retries = new LateRetries(new(_time));
        var roomy = LimiterDecision.Allowed(10, 5, 0, 0, new(1, 0));
        int Count(long remaining, bool mayBeLateAgain) =>
            Enumerable.Range(0, Callers).Count(_ => retries.TryBegin(roomy, remaining, mayBeLateAgain));

        int[] atFirst = [Count(5, mayBeLateAgain: true), Count(5, false), Count(5, false), Count(4, mayBeLateAgain: true)];
        _time.Pass(Second);

        Assert.Equal([0, LateRetries.Burst, 0, Callers], atFirst);
        Assert.Equal(LateRetries.PerSecond, Count(5, false));
    }

    [Fact]
    public void Lateness_OfABucket_IsKnownFromTheFirstLateCallerToTheNextPunctualOne()
    {
        var clock = new MonotonicClock(_time);
        var usual = new UsualLateness(clock, punctualTicks: 1);
        var call = new BucketCall(new LocalRules([OneASecond["sliding-log"]]).Current, 0, "", 1);

        usual.Note(call, lateTicks: 2);
        Assert.Equal((false, true), (usual.WasLateAt(call, clock.Now - 1), usual.WasLateAt(call, clock.Now)));
        usual.NotePunctual([call]);
        Assert.False(usual.WasLateAt(call, clock.Now));
    }

    private static async Task RollBackAsync(IRules rules, Rule[] mistake)
    {
        var earlier = rules.Current.Rules;
        await rules.ReplaceAsync(mistake);
        await rules.ReplaceAsync(earlier);
    }

    /// <summary>A caller outside the bucket's queue has a timer of its own. The bucket may make another one before it.</summary>
    private Task NextWait(bool isInQueue) => _time.NextTimer(state => isInQueue || state is TimedWaiter);

    private LocalThrottle Throttle(params Rule[] rules) => new(new LocalRules(rules), new() { TimeProvider = _time });

    /// <summary>Stands for a process whose rules catch up while it reads the pauses.</summary>
    private sealed class BlockingAtRead(LocalThrottle throttle) : IBuckets
    {
        private readonly IBuckets _inner = throttle.Buckets;

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            _inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            _inner.AcquireAllAsync(calls, maxWaitTicks, waitUntilDue, cancellationToken);

        public async ValueTask<Answer<TResult>> RunAsync<TResult>(
            BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
        {
            if (op is PauseOp)
            {
                await throttle.Rules.SetOverrideAsync(new("rate", "", new BlockSpec(), EditNote.Program), cancellationToken);
            }

            return await _inner.RunAsync(call, op, cancellationToken);
        }
    }
}
