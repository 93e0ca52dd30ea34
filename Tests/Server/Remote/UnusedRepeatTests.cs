using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Server.Remote;

/// <summary>Two calls have the same id, and share one payment. It comes back only if neither of them is made.</summary>
/// <remarks>The client's token has only the scope <c>ask</c>.</remarks>
public sealed class UnusedRepeatTests : IAsyncLifetime
{
    private static readonly ThrottleRequest Job = new([], MaxWait: TimeSpan.FromMinutes(1)) { Id = new("job") };
    private static readonly Rule Rate = LimitBy.SlidingLog("rate", 1, "10s");

    private readonly StallingTime _clientTime = new();
    private readonly VirtualTimeProvider _serverTime = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private LocalThrottle _local = null!;
    private AskingClient _client = null!;

    public static TheoryData<string, bool> PayersAndChoices => new()
    {
        { "credits", false }, { "quota", false }, { "overflow", false },
        { "credits", true }, { "quota", true }, { "overflow", true },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _local.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(PayersAndChoices))]
    public async Task Handler_WaitingCallsAreCancelledInTurn_OnlyTheLastGetsThePaymentBack(string payer, bool firstEndsFirst)
    {
        await StartAsync(payer);
        await _local.AcquireAsync(new ThrottleRequest([]) { Rule = Rate.Id });
        var handler = new ThrottleHandler(_client.Remote, new() { TimeProvider = _clientTime, Ask = _ => Job });
        using var client = new HttpClient(handler);
        var cancelFirst = await BeginAsync(client);
        var cancelRepeat = await BeginAsync(client);

        await (firstEndsFirst ? cancelFirst() : cancelRepeat());
        Assert.Equal((8, 20), (await RemainingAsync(), await SecondsToNextAsync()));

        await (firstEndsFirst ? cancelRepeat() : cancelFirst());
        Assert.Equal((9, 10), (await RemainingAsync(), await SecondsToNextAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndChoices))]
    public async Task Permit_OfARepeatIsDisposed_TheStartedCallStaysCharged(string payer, bool isRemote)
    {
        await StartAsync(payer);
        IThrottle throttle = isRemote ? _client.Remote : _local;
        await using var first = await throttle.PermitAsync(Job, _clientTime);
        Assert.Equal(PermitOutcome.Started, await first.StartAsync());

        var repeat = await throttle.PermitAsync(Job, _clientTime);
        await repeat.DisposeAsync();

        Assert.Equal((8, 10), (await RemainingAsync(), await SecondsToNextAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndChoices))]
    public async Task Permit_BothAreDisposed_TheIdPaysNothingAndIsFree(string payer, bool isRemote)
    {
        await StartAsync(payer);
        IThrottle throttle = isRemote ? _client.Remote : _local;
        var first = await throttle.PermitAsync(Job, _clientTime);
        var repeat = await throttle.PermitAsync(Job, _clientTime);

        await first.DisposeAsync();
        await repeat.DisposeAsync();

        Assert.Equal((9, 0), (await RemainingAsync(), await SecondsToNextAsync()));
        var again = await throttle.AcquireAsync(Job);
        Assert.Equal((true, false, 8), (again.IsAllowed, again.IsRepeated, await RemainingAsync()));
    }

    private async Task StartAsync(string payer)
    {
        var store = new LocalRules([LimitBy.TokenBucket("burst", 1, "1/5s"), Rate, .. Payers.Of(payer)]);
        _local = new(store, new() { TimeProvider = _serverTime });
        _client = await AskingClient.StartAsync(store, _local, _clientTime, TimeProvider.System);
        await Payers.SpendAllowanceAsync(_local, payer);
    }

    /// <summary>Begins a call that waits for its instant.</summary>
    /// <returns>Cancels the call.</returns>
    private async Task<Func<Task>> BeginAsync(HttpClient client)
    {
        var cancellation = new CancellationTokenSource();
        var waits = _clientTime.NextTimer();
        var call = client.GetAsync(new Uri("http://api.test/"), cancellation.Token);
        await waits.WaitAsync(Patience.OfTest);
        return async () =>
        {
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
            cancellation.Dispose();
        };
    }

    private async Task<long> RemainingAsync() => (await _local.InspectAsync("paid", ""))!.Value.Limiter.Remaining;

    private async Task<int> SecondsToNextAsync()
    {
        var next = await _local.PeekAsync(new ThrottleRequest([]) { Rule = Rate.Id });
        return (int)next.RetryAfter.TotalSeconds;
    }
}
