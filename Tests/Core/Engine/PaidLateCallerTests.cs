using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>A caller has stalled until it cannot get its payment back. A newcomer takes the permit of the present instant.</summary>
public sealed class PaidLateCallerTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Stall = 2 * RequestId.MaxLifetime;
    private static readonly ThrottleRequest Request = new([("user", "7")], 1, TimeSpan.FromMinutes(3)) { Id = new("stalled") };
    private static readonly ThrottleRequest Other = new(Request.Attributes);
    private static readonly Rule Daily = LimitBy.FixedWindow("day", 100, "1d");
    private static readonly Rule Credits = LimitBy.Credits("paid", 100, 100);

    // Under two rates, a caller has a timer of its own, which tells when it waits.
    private static readonly Rule Wide = LimitBy.TokenBucket("wide", 100, "100/s");

    private static readonly Dictionary<string, Rule> OneASecond = StalledCallerTests.OneASecond;
    private static readonly Rule Rate = OneASecond["sliding-log"];

    private readonly StallingTime _time = new();
    private readonly CancellationTokenSource _leaving = new();
    private LocalThrottle _throttle = null!;

    public static TheoryData<string, string> RatesAndPayers => Combinations.Of(OneASecond.Keys, "quota", "credits", "both", "overflow");

    public static TheoryData<string> Rates => [.. OneASecond.Keys];

    public void Dispose()
    {
        _leaving.Dispose();
        _throttle.Dispose();
    }

    [Theory]
    [MemberData(nameof(RatesAndPayers))]
    public async Task Acquire_PayerHasForgottenItsId_WaitsForANewTurnAndPaysOnce(string algorithm, string payer)
    {
        Rule[] payers = payer switch
        {
            "quota" => [Daily],
            "both" => [Daily, Credits],
            _ => [Credits],
        };
        Rule[] free = payer == "overflow" ? [LimitBy.Credits("free", 1, 0) with { Overflow = Credits.Id }] : [];
        var stalled = await BeginWaitAsync([OneASecond[algorithm], .. free, .. payers]);

        await StallAsync(Stall);

        await AssertGoesAfterAsync(stalled, Second);
        foreach (var rule in payers)
        {
            Assert.Equal((rule.Id, 97), (rule.Id, await RemainingAsync(rule)));
        }
    }

    [Fact]
    public async Task Acquire_AnotherCallHasUsedItsId_WaitsForANewTurnAndPaysOnce()
    {
        var stalled = await BeginWaitAsync([Rate, Credits]);
        await _throttle.ReserveAsync(Request);

        await StallAsync(RequestId.DefaultLifetime + (2 * Second));

        await AssertGoesAfterAsync(stalled, Second);
        Assert.Equal(97, await RemainingAsync(Credits));
    }

    [Theory]
    [MemberData(nameof(Rates))]
    public async Task Acquire_AnotherCallStillHasItsId_WaitsForANewTurnAndPaysOnce(string algorithm)
    {
        var stalled = await BeginWaitAsync([OneASecond[algorithm], Daily, Credits]);
        await _throttle.ReserveAsync(Request);

        await StallAsync(3 * Second);

        await AssertGoesAfterAsync(stalled, Second);
        Assert.Equal((97, 97), (await RemainingAsync(Daily), await RemainingAsync(Credits)));
    }

    [Theory]
    [MemberData(nameof(Rates))]
    public async Task Acquire_AnotherCallStillHasItsIdAndItsWaitIsOver_IsRefusedAndLeavesThatCallCharged(string algorithm)
    {
        var stalled = await BeginWaitAsync([OneASecond[algorithm], Daily, Credits]);
        await _throttle.ReserveAsync(Request);

        await StallAsync(Request.MaxWait + Second);
        await _time.FireUntilAsync(stalled, "the caller is refused");

        var decision = await stalled;
        Assert.Equal((false, OneASecond[algorithm].Id, Second), (decision.IsAllowed, decision.Rule?.Id, decision.RetryAfter));
        Assert.Equal((97, 97), (await RemainingAsync(Daily), await RemainingAsync(Credits)));
    }

    [Theory]
    [InlineData("2s", 10)]
    [InlineData("1d", 10)]
    [InlineData("1d", 120)]
    public async Task Acquire_WithALease_HoldsNoPlaceDuringItsNewTurnAndOneAfterIt(string lease, int stalledMinutes)
    {
        var places = LimitBy.Concurrency("places", 1, lease);
        var stalled = await BeginWaitAsync([Rate, places, Daily]);
        _time.Pass(TimeSpan.FromMinutes(stalledMinutes));
        await TakeRateAsync();

        await WakeAsync(stalled);
        Assert.Equal(1, await RemainingAsync(places));
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller goes");

        Assert.Equal((true, 0, 98), ((await stalled).IsAllowed, await RemainingAsync(places), await RemainingAsync(Daily)));
        await _throttle.EndLeaseAsync((await stalled).Lease!);
        Assert.Equal(1, await RemainingAsync(places));
    }

    [Fact]
    public async Task Acquire_AnotherCallHasItsIdOnlyUnderTheRate_WaitsForANewTurnAndPaysOnce()
    {
        var stalled = await BeginWaitAsync([Rate, Credits]);
        await _throttle.ReserveAsync(Request);
        await _throttle.ReturnAsync(Request with { Rule = Credits.Id, MaxWait = TimeSpan.Zero });

        await StallAsync(3 * Second);

        await AssertGoesAfterAsync(stalled, Second);
        Assert.Equal(97, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_CancelledAfterTheOtherCallWithItsId_PaysNothing()
    {
        var stalled = await BeginWaitAsync([Rate, Credits]);
        var other = await _throttle.ReserveAsync(Request);
        await StallAsync(3 * Second);
        await WakeAsync(stalled);
        await _throttle.ReturnAsync(other.AsUnseen());
        Assert.Equal(97, await RemainingAsync(Credits));

        await _leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stalled.WaitAsync(Patience.OfTest));
        Assert.Equal(98, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_RepeatOfACallThatHasGone_TakesNoTurn()
    {
        var first = await BeginWaitAsync([Rate, Credits]);
        _time.Pass(Second);
        await _time.FireUntilAsync(first, "the first call goes");
        _time.Pass(3 * Second);

        var repeat = await _throttle.AcquireAsync(Request).AsTask().WaitAsync(Patience.OfTest);

        Assert.Equal((true, 1, 98), (repeat.IsRepeated, await RemainingAsync(Rate), await RemainingAsync(Credits)));
    }

    [Fact]
    public async Task Acquire_AnotherCallHasSettledItsHold_WaitsForANewTurnAndPaysOnce()
    {
        var request = Request with { Id = new("stalled") { OnExpiry = OnExpiry.Return } };
        var stalled = await BeginWaitAsync([Rate, Credits], request);
        var other = await _throttle.ReserveAsync(request);
        _time.Pass(Second);
        await _throttle.SettleAsync(other.Hold!);

        await StallAsync(RequestId.DefaultLifetime + Second);

        await AssertGoesAfterAsync(stalled, Second);
        Assert.Equal(97, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_SeveralRates_CountsInAllAtItsNewTurn()
    {
        var slower = LimitBy.SlidingLog("slower", 1, "3s") with { Key = ["user"] };
        var stalled = await BeginWaitAsync([Rate, slower, Credits]);

        await StallAsync(Stall);

        await AssertGoesAfterAsync(stalled, 3 * Second);
        Assert.Equal(Second, (await _throttle.PeekAsync(Other with { Rule = Rate.Id })).RetryAfter);
        Assert.Equal(3 * Second, (await _throttle.PeekAsync(Other with { Rule = slower.Id })).RetryAfter);
    }

    [Fact]
    public async Task Acquire_QuotaThatCountsItNoLonger_WaitsForANewTurn()
    {
        var stalled = await BeginWaitAsync([LimitBy.SlidingLog("rate", 1, "2m")]);

        await StallAsync(Stall);

        await AssertGoesAfterAsync(stalled, TimeSpan.FromMinutes(2));
    }

    [Fact]
    public async Task Acquire_RateWithAnOverflow_WaitsForANewTurnAndDoesNotPayItsTarget()
    {
        var target = LimitBy.Credits("target", 9, 0) with { OnlyByName = true };
        var stalled = await BeginWaitAsync([Rate with { Overflow = target.Id }, target, Daily]);
        await StallAsync(Stall);
        await _throttle.RunAsync(target.Id, "", new CreditOp(1, "top-up"));

        await WakeAsync(stalled);
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller goes");

        Assert.Equal((true, 0, 1), ((await stalled).IsAllowed, await RemainingAsync(Rate), await RemainingAsync(target)));
    }

    [Fact]
    public async Task Acquire_QueueIsFull_WaitsForRoom()
    {
        var stalled = await BeginWaitAsync([LimitBy.Queue("rate", 2, "1/s"), Credits]);
        await StallAsync(Stall);
        Assert.True((await _throttle.ReserveAsync(Other with { MaxWait = Second })).IsAllowed);
        Assert.False((await _throttle.PeekAsync(Other with { MaxWait = Stall })).IsAllowed);

        await WakeAsync(stalled);
        _time.Pass(Second);

        await AssertGoesAfterAsync(stalled, Second);
        Assert.Equal(96, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_OneRateIsRemoved_WaitsForTheOther()
    {
        var stalled = await BeginWaitAsync([LimitBy.SlidingLog("removed", 5, "1s"), Rate, Credits]);
        await _throttle.Rules.ReplaceAsync([Rate, Credits, Wide]);

        await StallAsync(Stall);

        await AssertGoesAfterAsync(stalled, Second);
        Assert.Equal(97, await RemainingAsync(Credits));
    }

    [Theory]
    [InlineData("rate")]
    [InlineData("paid")]
    public async Task Acquire_BlockedDuringItsNewWait_IsRefusedAndGetsItsCreditsBack(string blocked)
    {
        var stalled = await BeginWaitAsync([Rate, Daily, Credits]);
        await StallAsync(2 * RequestId.DefaultLifetime);
        await WakeAsync(stalled);

        await _throttle.Rules.SetOverrideAsync(new(blocked, "", new BlockSpec(), EditNote.Program));
        _time.Pass(Second);
        await _time.FireUntilAsync(stalled, "the caller is refused");

        await _throttle.Rules.RemoveOverrideAsync(blocked, "", EditNote.Program);
        Assert.Equal((false, 98), ((await stalled).IsAllowed, await RemainingAsync(Credits)));
    }

    [Fact]
    public async Task Acquire_CancelledDuringItsNewWait_GetsItsCreditsBack()
    {
        var stalled = await BeginWaitAsync([Rate, Daily, Credits]);
        await StallAsync(2 * RequestId.DefaultLifetime);
        await WakeAsync(stalled);

        await _leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stalled.WaitAsync(Patience.OfTest));
        Assert.Equal(98, await RemainingAsync(Credits));
    }

    private async Task<Task<Decision>> BeginWaitAsync(Rule[] rules, ThrottleRequest? request = null)
    {
        _throttle = new(new LocalRules([.. rules, Wide]), new() { TimeProvider = _time });
        await (await _throttle.LeaseAsync(Other)).DisposeAsync();
        return _throttle.AcquireAsync(request ?? Request, _leaving.Token).AsTask();
    }

    private async Task StallAsync(TimeSpan length)
    {
        _time.Pass(length);
        Assert.True((await _throttle.AcquireAsync(Other)).IsAllowed);
    }

    private async Task TakeRateAsync() => Assert.True((await _throttle.AcquireAsync(Other with { Rule = Rate.Id })).IsAllowed);

    /// <summary>Fires the caller's timer, and returns when it waits again.</summary>
    private async Task WakeAsync(Task<Decision> stalled)
    {
        var waitsAgain = _time.NextTimer(state => state is TimedWaiter);
        _time.FireDue();
        Assert.Same(waitsAgain, await Task.WhenAny(stalled, waitsAgain).WaitAsync(Patience.OfTest));
    }

    private async Task AssertGoesAfterAsync(Task<Decision> stalled, TimeSpan wait)
    {
        await WakeAsync(stalled);
        _time.Pass(wait);
        await _time.FireUntilAsync(stalled, "the caller goes");

        var next = await _throttle.PeekAsync(Other);
        Assert.Equal((true, TimeSpan.Zero, wait), ((await stalled).IsAllowed, (await stalled).Delay, next.RetryAfter));
    }

    private async Task<long> RemainingAsync(Rule rule) => (await _throttle.InspectAsync(rule.Id, ""))!.Value.Limiter.Remaining;
}
