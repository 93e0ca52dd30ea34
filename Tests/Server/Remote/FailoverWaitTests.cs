using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote;
using Throttle.Server;

namespace Throttle.Tests.Server.Remote;

/// <summary>A server crashes while a caller with an id waits a second in it. The client runs on, and resends the request.</summary>
public sealed class FailoverWaitTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly ThrottleRequest Request = new([], MaxWait: TimeSpan.FromSeconds(30)) { Id = new("waiter") };
    private static readonly Rule Rate = LimitBy.SlidingLog("rate", 1, "1s");
    private static readonly Rule Credits = LimitBy.Credits("paid", 9, 9);
    private static readonly Rule Places = LimitBy.Concurrency("places", 1, "1s");

    private readonly VirtualTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly CancellationTokenSource _leaving = new();
    private LocalThrottle _local = null!;
    private WatchedThrottle _watched = null!;
    private ThrottleServer _server = null!;
    private FaultyLink _link = null!;
    private RemoteThrottle _remote = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _remote.Dispose();
        await _link.DisposeAsync();
        await _server.StopAsync();
        await _server.DisposeAsync();
        await _local.DisposeAsync();
    }

    public void Dispose() => _leaving.Dispose();

    [Theory]
    [InlineData("sliding-log")]
    [InlineData("fixed-window")]
    [InlineData("token-bucket")]
    public async Task Acquire_ResentAfterItsInstant_WaitsForANewTurnAndPaysOnce(string algorithm)
    {
        var rate = algorithm switch
        {
            "fixed-window" => LimitBy.FixedWindow("rate", 1, "1s"),
            "token-bucket" => LimitBy.TokenBucket("rate", 1, "1/s"),
            _ => Rate,
        };
        var waiting = await BeginWaitAsync(Request, rate, Credits);

        await FailOverLateAsync();

        Assert.True((await GoAfterASecondAsync(waiting, asks: 3)).IsAllowed);
        Assert.Equal(8, await CreditsAsync());
    }

    [Fact]
    public async Task Hold_ResentAfterItsInstant_GetsANewInstantWithItsWholeTtl()
    {
        var waiting = await BeginWaitAsync(Request with { Id = new("waiter") { Lifetime = 4 * Second } }, Rate, Credits);
        await FailOverLateAsync();
        var decision = await GoAfterASecondAsync(waiting, asks: 3);
        Assert.Equal(8, await CreditsAsync());

        _time.Advance(3 * Second);
        await _remote.SettleAsync(decision.Hold!, cost: 0);

        Assert.Equal(9, await CreditsAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acquire_ResentAfterItsInstantUnderARateWithAnOverflow_WaitsForANewTurnAndDoesNotPayItsTarget(bool hasOtherRate)
    {
        var target = LimitBy.Credits("target", 9, 0) with { OnlyByName = true };
        Rule[] others = hasOtherRate ? [LimitBy.TokenBucket("wide", 100, "100/s")] : [];
        var waiting = await BeginWaitAsync(Request, [.. others, Rate with { Overflow = target.Id }, target, Credits]);
        await _local.RunAsync(target.Id, "", new CreditOp(1, "top-up"));

        await FailOverLateAsync();

        Assert.True((await GoAfterASecondAsync(waiting, asks: 3)).IsAllowed);
        Assert.Equal((8, 1), (await CreditsAsync(), await RemainingAsync(target)));
    }

    [Fact]
    public async Task Acquire_ResentAfterItsInstantWithALease_HoldsNoPlaceWhileItWaits()
    {
        // A waiter takes its lease at its instant, so the lost call has none.
        var waiting = await BeginWaitAsync(Request, Rate, Credits);
        await _local.Rules.ReplaceAsync([Rate, Places, Credits]);

        await FailOverLateAsync();

        await UntilItWaitsAsync(waiting, asks: 3);
        Assert.Equal(1, await RemainingAsync(Places));
        var decision = await GoAfterASecondAsync(waiting, asks: 3);
        Assert.Equal((_time.GetUtcNow() + Second, 0, 8), (decision.ExpiresAt, await RemainingAsync(Places), await CreditsAsync()));
        await _remote.SettleAsync(decision.Hold!);
        Assert.Equal(1, await RemainingAsync(Places));
    }

    [Fact]
    public async Task Acquire_ResentAfterTheLostCallHasTakenALease_KeepsThatPlace()
    {
        var places = LimitBy.Concurrency("places", 1, "4s");
        var waiting = await BeginWaitAsync(Request, Rate, places, Credits);
        await FailOverLateAsync(turnsAhead: 6);
        await UntilItWaitsAsync(waiting, asks: 3);

        _time.Advance(5 * Second);

        Assert.True((await GoAfterASecondAsync(waiting, asks: 3)).IsAllowed);
        Assert.Equal((0, 8), (await RemainingAsync(places), await CreditsAsync()));
    }

    [Fact]
    public async Task Acquire_AnotherCallOfItsIdEndsTheirLeaseDuringItsNewTurn_WaitsForAPlace()
    {
        var places = LimitBy.Concurrency("places", 1, "1m");
        var waiting = await BeginWaitAsync(Request, Rate, places, Credits);
        var other = await _local.ReserveAsync(Request);
        await FailOverLateAsync();
        await UntilItWaitsAsync(waiting, asks: 3);
        await _local.EndLeaseAsync(other.Lease!);
        var stranger = await _local.AcquireAsync(new ThrottleRequest([]) { Rule = places.Id });

        _time.Advance(3 * Second);
        await UntilItWaitsAsync(waiting, asks: 3);
        await _local.EndLeaseAsync(stranger.Lease!);

        var decision = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal((true, 0, 8), (decision.IsAllowed, await RemainingAsync(places), await CreditsAsync()));
        await _remote.SettleAsync(decision.Hold!);
        Assert.Equal(1, await RemainingAsync(places));
    }

    [Theory]
    [InlineData(OnExpiry.Keep)]
    [InlineData(OnExpiry.Return)]
    public async Task Hold_NewTurnLastsLongerThanItsTtl_CanBeSettled(OnExpiry onExpiry)
    {
        var hold = Request with { Id = new("waiter") { Lifetime = 4 * Second, OnExpiry = onExpiry } };
        var waiting = await BeginWaitAsync(hold, Rate, Credits);
        await FailOverLateAsync(turnsAhead: 10);
        await UntilItWaitsAsync(waiting, asks: 3);

        _time.Advance(9 * Second);
        var decision = await GoAfterASecondAsync(waiting, asks: 3);
        _time.Advance(3 * Second);

        Assert.Equal(8, await CreditsAsync());
        await _remote.SettleAsync(decision.Hold!, cost: 0);
        Assert.Equal(9, await CreditsAsync());
    }

    [Fact]
    public async Task Hold_CancelledDuringItsNewTurnAfterAnotherCallOfItsIdHasGone_StaysCharged()
    {
        var hold = Request with { Id = new("waiter") { Lifetime = 60 * Second } };
        var waiting = await BeginWaitAsync(hold, Rate, Credits);
        await _local.ReserveAsync(hold);
        await FailOverLateAsync();
        await UntilItWaitsAsync(waiting, asks: 3);

        await _leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting.WaitAsync(Patience.OfTest));
        Assert.Equal(8, await CreditsAsync());
    }

    [Fact]
    public async Task Acquire_ResentAfterItHasPaid_WaitsBeyondItsMaxWait()
    {
        var waiting = await BeginWaitAsync(Request with { MaxWait = 2 * Second }, Rate, Credits);

        await FailOverLateAsync();

        Assert.True((await GoAfterASecondAsync(waiting, asks: 3)).IsAllowed);
    }

    [Fact]
    public async Task Acquire_ResentUnderARateAloneAfterItsMaxWait_IsRefused()
    {
        var waiting = await BeginWaitAsync(Request with { MaxWait = 2 * Second }, Rate);

        await FailOverLateAsync();

        var decision = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal((false, Second), (decision.IsAllowed, decision.RetryAfter));
    }

    [Fact]
    public async Task Acquire_ResentBeforeItsInstant_KeepsIt()
    {
        var start = _time.GetUtcNow();
        var waiting = await BeginWaitAsync(Request, Rate, Credits);

        await _link.CutAsync();

        Assert.Equal(start + Second, (await GoAfterASecondAsync(waiting, asks: 2)).At);
        Assert.Equal((2, 8), (_watched.Asked, await CreditsAsync()));
    }

    [Fact]
    public async Task Acquire_ResentRepeatOfACallThatHasGone_GoesAtOnce()
    {
        await StartAsync(Rate, Credits);
        await _local.AcquireAsync(Request);
        _time.Advance(Second);
        _watched.LosesNextAnswer = true;
        var repeat = _remote.AcquireAsync(Request).AsTask();
        await _watched.UntilAskedAsync(times: 1);

        await FailOverLateAsync();

        Assert.True((await repeat.WaitAsync(Patience.OfTest)).IsRepeated);
        Assert.Equal((2, 8), (_watched.Asked, await CreditsAsync()));
    }

    private async Task StartAsync(params Rule[] rules)
    {
        var store = new LocalRules(rules);
        _local = new(store, new() { TimeProvider = _time });
        _watched = new(_local);
        _server = await RemoteHarness.StartServerAsync(store, _watched);
        _link = new(RemoteHarness.AddressOf(_server));
        var options = RemoteHarness.OptionsOn(TimeProvider.System);
        options.TimeProvider = new PunctualTime(_time);
        _remote = RemoteThrottle.Create($"{_link.Address},{RemoteHarness.AddressOf(_server)}", options);
    }

    private async Task<Task<Decision>> BeginWaitAsync(ThrottleRequest request, params Rule[] rules)
    {
        await StartAsync(rules);
        await TakeRateAsync();
        _watched.LosesNextAnswer = true;
        var waiting = _remote.AcquireAsync(request, _leaving.Token).AsTask();
        await _watched.UntilAskedAsync(times: 1);
        return waiting;
    }

    /// <summary>Other callers take the permits from the instant at which the client notices the crash.</summary>
    private async Task FailOverLateAsync(int turnsAhead = 1)
    {
        _time.Advance(3 * Second);
        for (var i = 0; i < turnsAhead; i++)
        {
            Assert.True((await _local.ReserveAsync(new ThrottleRequest([], MaxWait: i * Second) { Rule = Rate.Id })).IsAllowed);
        }

        await _link.CutAsync();
    }

    private async Task UntilItWaitsAsync(Task<Decision> waiting, int asks)
    {
        await Eventually.IsTrueAsync(() => waiting.IsCompleted || _watched.Asked == asks, "the client asks again");
        Assert.Equal((false, false), (waiting.IsCompleted, _watched.Latest.IsCompleted));
    }

    private async Task<Decision> GoAfterASecondAsync(Task<Decision> waiting, int asks)
    {
        await UntilItWaitsAsync(waiting, asks);
        _time.Advance(Second);
        return await waiting.WaitAsync(Patience.OfTest);
    }

    private async Task TakeRateAsync() => Assert.True((await _local.AcquireAsync(new ThrottleRequest([]) { Rule = Rate.Id })).IsAllowed);

    private Task<long> CreditsAsync() => RemainingAsync(Credits);

    private async Task<long> RemainingAsync(Rule rule) => (await _local.InspectAsync(rule.Id, ""))!.Value.Limiter.Remaining;

    /// <summary>A clock that the client takes for the system's. Its timers fire in time, so the client sees no stall.</summary>
    private sealed class PunctualTime(TimeProvider inner) : TimeProvider, IRealTime
    {
        public override long TimestampFrequency => inner.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => inner.GetUtcNow();

        public override long GetTimestamp() => inner.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            inner.CreateTimer(callback, state, dueTime, period);
    }
}
