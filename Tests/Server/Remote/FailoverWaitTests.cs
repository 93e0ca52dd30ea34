using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Remote;
using Throttle.Server;

namespace Throttle.Tests.Server.Remote;

/// <summary>A server crashes while a caller with an id waits a second in it. The client runs on, and resends the request.</summary>
public sealed class FailoverWaitTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly ThrottleRequest Request = new([], MaxWait: TimeSpan.FromSeconds(30)) { Id = new("waiter") };
    private static readonly Rule Rate = LimitBy.SlidingLog("rate", 1, "1s");
    private static readonly Rule Credits = LimitBy.Credits("paid", 9, 9);

    private readonly VirtualTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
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

        Assert.True((await GoAfterASecondAsync(waiting, asks: 4)).IsAllowed);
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

        Assert.True((await GoAfterASecondAsync(waiting, asks: 4)).IsAllowed);
        Assert.Equal((8, 1), (await CreditsAsync(), (await _local.InspectAsync(target.Id, ""))!.Value.Limiter.Remaining));
    }

    [Fact]
    public async Task Acquire_ResentAfterItsInstantWithALease_HoldsNoPlaceWhileItWaits()
    {
        var places = LimitBy.Concurrency("places", 1, "1h");
        var waiting = await BeginWaitAsync(Request, Rate, places, Credits);

        await FailOverLateAsync();

        await Eventually.IsTrueAsync(() => _watched is { Asked: >= 3, Latest.IsCompleted: false }, "the client waits again");
        Assert.Equal(1, (await _local.InspectAsync(places.Id, ""))!.Value.Limiter.Remaining);
        var decision = await GoAfterASecondAsync(waiting, asks: 3);
        Assert.Equal((_time.GetUtcNow().AddHours(1), 8), (decision.ExpiresAt, await CreditsAsync()));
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
        var waiting = _remote.AcquireAsync(request).AsTask();
        await _watched.UntilAskedAsync(times: 1);
        return waiting;
    }

    /// <summary>Another caller takes the permit of the instant at which the client notices the crash.</summary>
    private async Task FailOverLateAsync()
    {
        _time.Advance(3 * Second);
        await TakeRateAsync();
        await _link.CutAsync();
    }

    private async Task<Decision> GoAfterASecondAsync(Task<Decision> waiting, int asks)
    {
        await Eventually.IsTrueAsync(() => waiting.IsCompleted || _watched.Asked == asks, "the client asks again");
        Assert.Equal((false, false), (waiting.IsCompleted, _watched.Latest.IsCompleted));
        _time.Advance(Second);
        return await waiting.WaitAsync(Patience.OfTest);
    }

    private async Task TakeRateAsync() => Assert.True((await _local.AcquireAsync(new ThrottleRequest([]) { Rule = Rate.Id })).IsAllowed);

    private async Task<long> CreditsAsync() => (await _local.InspectAsync(Credits.Id, ""))!.Value.Limiter.Remaining;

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
