using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Server.Remote;

/// <summary>A client waits a second for its permit, and stalls for longer. Meanwhile another caller takes the next permit.</summary>
/// <remarks>Its token has only the scope <c>ask</c>.</remarks>
public sealed class LateRemoteCallerTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Stall = TimeSpan.FromSeconds(3);
    private static readonly Rule Credits = LimitBy.Credits("paid", 9, 9);
    private static readonly Rule Places = LimitBy.Concurrency("places", 1, "1h");

    private readonly StallingTime _clientTime = new();
    private readonly VirtualTimeProvider _serverTime = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private TimeProvider _timeOfTimeouts = TimeProvider.System;
    private LocalThrottle _local = null!;
    private WatchedThrottle _watched = null!;
    private AskingClient _client = null!;

    public static TheoryData<string> Rates => ["log", "window", "bucket", "two rates"];

    public static TheoryData<string, string?> RatesAndIds => new()
    {
        { "log", null }, { "window", null }, { "bucket", null }, { "two rates", null },
        { "log", "late" }, { "window", "late" }, { "bucket", "late" }, { "two rates", "late" },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _local.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(RatesAndIds))]
    public async Task Acquire_Stalled_WaitsForANewInstantAndPaysOnce(string rate, string? id)
    {
        await StartAsync(OneASecond(rate), Credits);

        var stalled = await StallInAcquireAsync(IdOf(id));
        await _watched.UntilAskedAsync(times: 2);

        Assert.False(_watched.Latest.IsCompleted);
        _serverTime.Advance(Second);
        Assert.True((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_StalledRepeatOfACancelledCall_WaitsForANewInstantAndPaysOnce()
    {
        await StartAsync(OneASecond("log"), Credits);
        using var leaving = new CancellationTokenSource();
        var first = _local.AcquireAsync(new ThrottleRequest([], MaxWait: Stall) { Id = new("late") }, leaving.Token).AsTask();

        var stalled = await StallInAcquireAsync(new("late"), async () =>
        {
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        });
        await _watched.UntilAskedAsync(times: 2);

        Assert.False(_watched.Latest.IsCompleted);
        _serverTime.Advance(Second);
        Assert.True((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_StalledWhileAnotherCallHasItsId_WaitsForANewTurnAndPaysOnce()
    {
        await StartAsync(OneASecond("log"), Credits);
        await _local.ReserveAsync(new ThrottleRequest([], MaxWait: Stall) { Id = new("late") });

        var stalled = await StallInAcquireAsync(new("late"));

        Assert.True((await GoAfterASecondAsync(stalled)).IsAllowed);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Handler_StalledWhileAnotherCallHasItsId_WaitsForANewTurnAndPaysOnce()
    {
        await StartAsync(OneASecond("log"), Credits);
        var request = new ThrottleRequest([], MaxWait: Stall) { Id = new("late") };
        await _local.ReserveAsync(request);
        using var client = CreateClient(request);

        var call = await StallInHandlerAsync(client, Stall);
        await _clientTime.FireUntilAsync(Task.WhenAny(call, _watched.UntilAskedAsync(times: 1)), "the call wakes");

        Assert.Equal(HttpStatusCode.OK, (await GoAfterASecondAsync(call, asks: 1)).StatusCode);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Handler_StalledBeyondItsWaitAfterARepeatOfItsIdHasGone_StaysCharged()
    {
        await StartAsync(OneASecond("log"), Credits);
        var request = new ThrottleRequest([], MaxWait: Stall) { Id = new("late") };
        using var client = CreateClient(request);

        var call = await StallInHandlerAsync(client, TimeSpan.FromMinutes(1));
        Assert.True((await _local.AcquireAsync(request)).IsRepeated);
        await _clientTime.FireUntilAsync(Task.WhenAny(call, _watched.UntilAskedAsync(times: 1)), "the call wakes");

        Assert.Equal(8, await RemainingAsync(Credits));
        Assert.Equal(HttpStatusCode.OK, (await GoAfterASecondAsync(call, asks: 1)).StatusCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handler_WithItsOwnIdStalledBeyondItsWait_IsRefusedAndPaysNothing(bool isQuota)
    {
        var payer = isQuota ? LimitBy.FixedWindow("daily", 9, "1d") : Credits;
        await StartAsync(OneASecond("log"), payer);
        using var client = CreateClient(new([]) { Id = new("late") });

        var call = await StallInHandlerAsync(client, TimeSpan.FromMinutes(1));
        await _clientTime.FireUntilAsync(Task.WhenAny(call, _watched.UntilAskedAsync(times: 1)), "the call wakes");

        Assert.True(call.IsCompleted);
        Assert.Equal((HttpStatusCode.TooManyRequests, 9), ((await call).StatusCode, await RemainingAsync(payer)));
    }

    [Fact]
    public async Task Handler_StalledForMostOfItsHoldAfterARepeatHasGone_StaysCharged()
    {
        await StartAsync(OneASecond("log"), Credits);
        var hold = new ThrottleRequest([]) { Id = new("late") { Lifetime = TimeSpan.FromSeconds(90) } };
        using var client = CreateClient(hold);

        var call = await StallInHandlerAsync(client, TimeSpan.FromMinutes(1));
        Assert.True((await _local.AcquireAsync(hold)).IsRepeated);
        await _clientTime.FireUntilAsync(Task.WhenAny(call, _watched.UntilAskedAsync(times: 1)), "the call wakes");

        Assert.Equal(8, await RemainingAsync(Credits));
        Assert.Equal(HttpStatusCode.OK, (await GoAfterASecondAsync(call, asks: 1)).StatusCode);
    }

    [Fact]
    public async Task Acquire_StalledOnAStreamThatHasFilledUp_WaitsForANewInstantAndPaysOnce()
    {
        await StartAsync(OneASecond("bucket"), Credits);
        var large = new ThrottleRequest([("padding", new string('x', 900))], Cost: 0) { Rule = Credits.Id };

        var stalled = await StallInAcquireAsync(id: null, async () =>
        {
            await _client.Remote.ReserveEachAsync([.. Enumerable.Repeat(large, 600)]);
            await _client.Remote.ReserveEachAsync([.. Enumerable.Repeat(large, 600)]);
        });
        await _watched.UntilAskedAsync(times: 2);
        _serverTime.Advance(Second);

        Assert.True((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("late")]
    public async Task Acquire_StalledForAMomentOfALongRate_LosesNothingOfIt(string? id)
    {
        var daily = LimitBy.TokenBucket("daily", 24, "24/d");
        await StartAsync(OneASecond("bucket"), daily);
        await _local.AcquireAsync(new ThrottleRequest([]) { Rule = daily.Id });

        var stalled = await StallInAcquireAsync(IdOf(id));
        await _watched.UntilAskedAsync(times: 2);
        _serverTime.Advance(Second);

        Assert.True((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(TimeSpan.FromHours(2) - Stall - Second, (await _local.InspectAsync(daily.Id, ""))!.Value.ResetAfter);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("late")]
    public async Task Acquire_StalledAndCreditsDoNotComeBack_WaitsForANewTurnAndPaysOnce(string? id)
    {
        await StartAsync(OneASecond("bucket"), Credits, Places);
        _watched.TakesPermitsBack = false;

        var decision = await GoAfterASecondAsync(await StallInAcquireAsync(IdOf(id)));

        Assert.Equal((true, 3), (decision.IsAllowed, decision.Rules.Count));
        Assert.Equal((8, 0), (await RemainingAsync(Credits), await RemainingAsync(Places)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Acquire_StalledAndItsStreamCannotReturnIt_HasAHoldWithItsWholeTtl(int stalls)
    {
        await StartAsync(OneASecond("bucket"), Credits);
        _watched.LostReturns = 1;
        var stalled = await StallInAcquireAsync(new("late") { Lifetime = stalls * Stall });
        var decision = await GoAfterASecondAsync(stalled);

        _serverTime.Advance((stalls * Stall) - Second);
        await _client.Remote.SettleAsync(decision.Hold!, cost: 0);

        Assert.Equal(9, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_BlockedDuringTheWaitForANewTurn_IsRefusedAndEndsItsLease()
    {
        await StartAsync(OneASecond("bucket"), Credits, Places);
        _watched.TakesPermitsBack = false;
        var stalled = await StallInAcquireAsync(id: null);
        await _watched.UntilAskedAsync(times: 2);

        await _local.Rules.SetOverrideAsync(new("rate", "", new BlockSpec(), EditNote.Program));

        Assert.Equal((false, 1), ((await GoAfterASecondAsync(stalled)).IsAllowed, await RemainingAsync(Places)));
    }

    [Fact]
    public async Task Acquire_StalledAndOnlyARateDoesNotComeBack_EndsItsLeaseAndAsksAgain()
    {
        await StartAsync(OneASecond("bucket"), Places);
        _watched.TakesPermitsBack = false;

        var stalled = await StallInAcquireAsync(id: null);
        await _watched.UntilAskedAsync(times: 2);

        Assert.Equal((false, 1), (_watched.Latest.IsCompleted, await RemainingAsync(Places)));
        _serverTime.Advance(Second);
        Assert.True((await stalled.WaitAsync(Patience.OfTest)).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(Rates))]
    public async Task Handler_Stalled_WaitsForANewInstantAndPaysOnce(string rate)
    {
        await StartAsync(OneASecond(rate), Credits);
        using var client = CreateClient();

        var call = await StallInHandlerAsync(client, Stall);
        var waitsAgain = _clientTime.NextTimer();
        await _clientTime.FireUntilAsync(Task.WhenAny(waitsAgain, call), "the call wakes");

        Assert.False(call.IsCompleted);
        _clientTime.Pass(Second);
        _serverTime.Advance(Second);
        await _clientTime.FireUntilAsync(call, "the call is sent");
        Assert.Equal(HttpStatusCode.OK, (await call).StatusCode);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handler_StalledAndItsReturnFails_WaitsForANewInstantAndPaysOnce(bool hasEffect)
    {
        await StartAsync(OneASecond("log"), Credits);
        using var client = CreateClient();
        _watched.TakesPermitsBack = hasEffect;
        _watched.ConfirmsReturns = false;

        var call = await StallInHandlerAsync(client, Stall);
        var waitsAgain = _clientTime.NextTimer(state => state is TimedWaiter);
        await _clientTime.FireUntilAsync(Task.WhenAny(waitsAgain, call), "the call wakes");

        Assert.False(call.IsCompleted);
        _watched.TakesPermitsBack = true;
        _watched.ConfirmsReturns = true;
        _clientTime.Pass(Second);
        _serverTime.Advance(Second);
        await _clientTime.FireUntilAsync(Task.WhenAll(call, _watched.Confirmed), "the call is sent, and the return is repeated");
        Assert.Equal(HttpStatusCode.OK, (await call).StatusCode);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Handler_WithItsOwnIdStalledAndItsReturnFails_WaitsBeyondItsWaitAndPaysOnce(bool hasEffect)
    {
        await StartAsync(OneASecond("log"), Credits);
        using var client = CreateClient(new([]) { Id = new("late") });
        _watched.TakesPermitsBack = hasEffect;
        _watched.ConfirmsReturns = false;

        var call = await StallInHandlerAsync(client, TimeSpan.FromMinutes(1));
        await _clientTime.FireUntilAsync(Task.WhenAny(call, _watched.UntilAskedAsync(times: 1)), "the call wakes");

        Assert.Equal(HttpStatusCode.OK, (await GoAfterASecondAsync(call, asks: 1)).StatusCode);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_StalledBeyondTheLifeOfItsId_WaitsForANewInstantAndPaysOnce()
    {
        await StartAsync(OneASecond("bucket"), Credits);

        var stalled = await StallInAcquireAsync(new("late"), stall: 2 * RequestId.DefaultLifetime);

        Assert.True((await GoAfterASecondAsync(stalled)).IsAllowed);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    [Fact]
    public async Task Acquire_StalledUntilAQuotaHasForgottenItsId_WaitsForANewTurnAndPaysEachOnce()
    {
        var daily = LimitBy.FixedWindow("daily", 9, "1d");
        await StartAsync(OneASecond("bucket"), Credits, daily, Places);

        var stalled = await StallInAcquireAsync(new("late"), stall: 2 * RequestId.DefaultLifetime);

        Assert.True((await GoAfterASecondAsync(stalled)).IsAllowed);
        Assert.Equal((8, 8, 0), (await RemainingAsync(Credits), await RemainingAsync(daily), await RemainingAsync(Places)));
    }

    [Theory]
    [InlineData("log")]
    [InlineData("bucket")]
    public async Task Acquire_StalledBeyondTheLifeOfItsIdUnderARateAlone_WaitsForANewInstant(string rate)
    {
        await StartAsync(OneASecond(rate), Places);

        var stalled = await StallInAcquireAsync(new("late") { Lifetime = Second });

        Assert.True((await GoAfterASecondAsync(stalled)).IsAllowed);
    }

    [Fact]
    public async Task Acquire_StalledBeyondItsTimeOut_IsRefusedAndPaysNothing()
    {
        var timeouts = new LateTimeProvider();
        _timeOfTimeouts = timeouts;
        await StartAsync(OneASecond("bucket"), Credits);
        var stalled = _client.Remote.AcquireAsync(new ThrottleRequest([], MaxWait: Stall)).AsTask();
        await _watched.UntilAskedAsync(times: 1);
        var stallEnds = new TaskCompletionSource();
        _watched.ReturnsGoOn = stallEnds.Task;

        // The timer of the time-out fires before the client has read its answer.
        var waitsFurther = timeouts.NextTimer();
        _clientTime.Pass(TimeSpan.FromHours(1));
        timeouts.Pass(TimeSpan.FromHours(1));
        timeouts.FireDue();
        await Task.WhenAny(waitsFurther, stalled).WaitAsync(Patience.OfTest);
        _serverTime.Advance(Second);
        await _watched.Latest.WaitAsync(Patience.OfTest);
        _serverTime.Advance(TimeSpan.FromHours(1));
        await TakeRateAsync();
        stallEnds.SetResult();

        var decision = await stalled.WaitAsync(Patience.OfTest);
        Assert.Equal((false, null, 9), (decision.IsAllowed, decision.Error, await RemainingAsync(Credits)));
    }

    [Fact]
    public async Task Acquire_StalledRepeatOfACallThatHasGone_PaysOnce()
    {
        await StartAsync(OneASecond("bucket"), Credits);
        var request = new ThrottleRequest([], MaxWait: Stall) { Id = new("gone") { Lifetime = 2 * Stall } };
        _serverTime.Advance(Second);
        await _local.AcquireAsync(request);
        _serverTime.Advance(Stall + Second);
        _clientTime.Pass(Stall + (2 * Second));
        _watched.AfterAsking = () =>
        {
            _watched.AfterAsking = null;
            _clientTime.Pass(Stall);
            _serverTime.Advance(Stall);
        };

        var repeat = await _client.Remote.AcquireAsync(request);

        Assert.Equal((true, true, 8), (repeat.IsAllowed, repeat.IsRepeated, await RemainingAsync(Credits)));
    }

    [Fact]
    public async Task Handler_StalledBeyondTheLifeOfItsId_WaitsForANewTurnAndPaysOnce()
    {
        await StartAsync(OneASecond("bucket"), Credits);
        using var client = CreateClient();

        var call = await StallInHandlerAsync(client, RequestId.MaxLifetime + Stall);
        await _clientTime.FireUntilAsync(Task.WhenAny(call, _watched.UntilAskedAsync(times: 1)), "the call wakes");

        Assert.Equal(HttpStatusCode.OK, (await GoAfterASecondAsync(call, asks: 1)).StatusCode);
        Assert.Equal(8, await RemainingAsync(Credits));
    }

    private static RequestId? IdOf(string? text) => text is null ? null : new(text);

    private static Rule OneASecond(string rate) => rate switch
    {
        "log" => LimitBy.SlidingLog("rate", 1, "1s"),
        "window" => LimitBy.FixedWindow("rate", 1, "1s"),
        "bucket" => LimitBy.TokenBucket("rate", 1, "1/s"),
        _ => new() { Id = "rate", Limit = new TokenBucketSpec([new(1, Rate.Parse("1/s")), new(4, Rate.Parse("1/d"))]) },
    };

    private async Task StartAsync(params Rule[] rules)
    {
        var store = new LocalRules(rules);
        _local = new(store, new() { TimeProvider = _serverTime });
        _watched = new(_local);
        _client = await AskingClient.StartAsync(store, _watched, _clientTime, _timeOfTimeouts);
        await TakeRateAsync();
    }

    /// <summary>The client of this test does not really stand still, so the server holds its return back instead.</summary>
    private async Task<Task<Decision>> StallInAcquireAsync(RequestId? id, Func<Task>? beforeStall = null, TimeSpan? stall = null)
    {
        var stallEnds = new TaskCompletionSource();
        _watched.ReturnsGoOn = stallEnds.Task;
        var length = stall ?? Stall;
        var request = new ThrottleRequest([], MaxWait: length + TimeSpan.FromSeconds(27)) { Id = id };
        var stalled = _client.Remote.AcquireAsync(request).AsTask();
        await _watched.UntilAskedAsync(times: 1);
        await (beforeStall?.Invoke() ?? Task.CompletedTask);

        _clientTime.Pass(length);
        _serverTime.Advance(Second);
        await _watched.Latest.WaitAsync(Patience.OfTest);
        _serverTime.Advance(length - Second);
        await TakeRateAsync();
        stallEnds.SetResult();
        return stalled;
    }

    private async Task<Task<HttpResponseMessage>> StallInHandlerAsync(HttpClient client, TimeSpan stall)
    {
        var waits = _clientTime.NextTimer();
        var call = client.GetAsync(new Uri("http://api.test/"));
        await waits.WaitAsync(Patience.OfTest);

        _clientTime.Pass(stall);
        _serverTime.Advance(stall);
        await TakeRateAsync();
        return call;
    }

    /// <summary>Checks that a caller waits in the server again, and lets its instant come.</summary>
    private async Task<TResult> GoAfterASecondAsync<TResult>(Task<TResult> stalled, int asks = 2)
    {
        await Eventually.IsTrueAsync(() => stalled.IsCompleted || _watched.Asked == asks, "the client asks again");
        Assert.Equal((false, false), (stalled.IsCompleted, _watched.Latest.IsCompleted));
        _serverTime.Advance(Second);
        return await stalled.WaitAsync(Patience.OfTest);
    }

    private HttpClient CreateClient(ThrottleRequest request = default)
    {
        var options = new ThrottleHandlerOptions { TimeProvider = _clientTime, Ask = _ => request };
        return new(new ThrottleHandler(_client.Remote, options) { InnerHandler = new OkApi() });
    }

    private async Task TakeRateAsync() => Assert.True((await _local.AcquireAsync(new ThrottleRequest([]) { Rule = "rate" })).IsAllowed);

    private async Task<long> RemainingAsync(Rule rule) => (await _local.InspectAsync(rule.Id, ""))!.Value.Limiter.Remaining;
}
