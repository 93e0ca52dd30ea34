using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Server.Remote;

/// <summary>A permit expires while another call has its id. The id stays paid, and the next permit gets a new instant.</summary>
public sealed class ExpiredRepeatTests : IAsyncLifetime
{
    private static readonly ThrottleRequest Job = new([]) { Id = new("job") };
    private static readonly ThrottleRequest Paid = new([]) { Rule = "paid" };
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly Rule Spaced = LimitBy.Spacing("spaced", "1s", 2);

    private readonly StallingTime _clientTime = new();
    private readonly VirtualTimeProvider _serverTime = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private LocalThrottle _local = null!;
    private AskingClient _client = null!;

    public static TheoryData<string, bool> PayersAndThrottles => new()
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
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_ExpiresAfterTheFirstCall_StaysPaidAndGetsANewPlace(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote, Spaced);
        Assert.Equal(PermitOutcome.Started, await CallAsync(throttle, Job));
        await LetAnotherCallGoAsync();

        Assert.Equal(PermitOutcome.Expired, await CallAsync(throttle, Job));
        Assert.Equal(8, await RemainingAsync());
        Assert.Equal(PermitOutcome.Refused, await CallAsync(throttle, Job));
        Assert.Equal(8, await RemainingAsync());

        _serverTime.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(PermitOutcome.Started, await CallAsync(throttle, Job));
        Assert.Equal(8, await RemainingAsync());
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_AllOfAnIdExpire_TheIdPaysOnlyForALaterCall(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote, Spaced);
        var first = await throttle.PermitAsync(Job, _clientTime);
        var repeat = await throttle.PermitAsync(Job, _clientTime);
        await LetAnotherCallGoAsync();

        foreach (var permit in new[] { first, repeat })
        {
            Assert.Equal((8, PermitOutcome.Expired), (await RemainingAsync(), await permit.StartAsync()));
            await permit.DisposeAsync();
        }

        Assert.Equal(9, await RemainingAsync());
        _serverTime.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((PermitOutcome.Started, 8), (await CallAsync(throttle, Job), await RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_ExpiresAfterTheFirstCallIsSettled_StaysPaidAndGetsANewPlace(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote, Spaced);
        await using var first = await throttle.PermitAsync(Job, _clientTime);
        await first.StartAsync();
        await throttle.SettleAsync(first.Decision.Hold!);
        await LetAnotherCallGoAsync();
        _serverTime.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(PermitOutcome.Expired, await CallAsync(throttle, Job));
        Assert.Equal((PermitOutcome.Started, 8), (await CallAsync(throttle, Job), await RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_WasDisposedAfterItsPlace_TheIdGetsANewPlace(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote, Spaced);
        var unused = await throttle.PermitAsync(Job, _clientTime);
        await LetAnotherCallGoAsync();
        await unused.DisposeAsync();
        _serverTime.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal((PermitOutcome.Started, 8), (await CallAsync(throttle, Job), await RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Handler_RetryFindsNoPlace_IsRefusedAndStaysPaid(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote, Spaced);
        using var client = CreateClient(throttle);
        Assert.Equal(HttpStatusCode.OK, await GetAsync(client));
        await LetAnotherCallGoAsync();

        Assert.Equal((HttpStatusCode.TooManyRequests, 8), (await GetAsync(client), await RemainingAsync()));

        _serverTime.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((HttpStatusCode.OK, 8), (await GetAsync(client), await RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_PauseBeginsBeforeTheStart_StaysPaidAndIsRefusedUntilItsEnd(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote);
        await CallAsync(throttle, Job);
        var repeat = await throttle.PermitAsync(Job, _clientTime);
        await _local.PauseAsync(Paid, Pause);

        Assert.Equal(PermitOutcome.Expired, await repeat.StartAsync());
        await repeat.DisposeAsync();

        await using var refused = await throttle.PermitAsync(Job, _clientTime);
        Assert.Equal((PermitOutcome.Refused, Pause), (refused.Outcome, refused.RetryAfter));
        _serverTime.Advance(Pause);
        Assert.Equal(8, await RemainingAsync());
        Assert.Equal((PermitOutcome.Started, 8), (await CallAsync(throttle, Job), await RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Permit_RepeatMayWaitInAPause_StartsAtItsEnd(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote);
        await CallAsync(throttle, Job);
        await _local.PauseAsync(Paid, Pause);
        var waits = _clientTime.NextTimer(state => state is TimedWaiter);

        var repeat = CallAsync(throttle, Job with { MaxWait = 2 * Pause });

        Assert.Same(waits, await Task.WhenAny(repeat, waits).WaitAsync(Patience.OfTest));
        _serverTime.Advance(Pause);
        _clientTime.Pass(Pause);
        await _clientTime.FireUntilAsync(repeat, "the repeat ends");
        Assert.Equal((PermitOutcome.Started, 8), (await repeat, await RemainingAsync()));
    }

    [Theory]
    [MemberData(nameof(PayersAndThrottles))]
    public async Task Handler_RetryInAPause_IsNotSentAndStaysPaid(string payer, bool isRemote)
    {
        var throttle = await StartAsync(payer, isRemote);
        using var client = CreateClient(throttle);
        await GetAsync(client);
        await _local.PauseAsync(Paid, Pause);

        Assert.Equal(HttpStatusCode.TooManyRequests, await GetAsync(client));

        _serverTime.Advance(Pause);
        Assert.Equal(8, await RemainingAsync());
        Assert.Equal((HttpStatusCode.OK, 8), (await GetAsync(client), await RemainingAsync()));
    }

    private static async Task<HttpStatusCode> GetAsync(HttpClient client)
    {
        using var answer = await client.GetAsync(new Uri("http://api.test/"));
        return answer.StatusCode;
    }

    private async Task<IThrottle> StartAsync(string payer, bool isRemote, params Rule[] rates)
    {
        var store = new LocalRules([.. rates, .. Payers.Of(payer)]);
        _local = new(store, new() { TimeProvider = _serverTime });
        _client = await AskingClient.StartAsync(store, _local, _clientTime, TimeProvider.System);
        await Payers.SpendAllowanceAsync(_local, payer);
        return isRemote ? _client.Remote : _local;
    }

    private HttpClient CreateClient(IThrottle throttle)
    {
        var options = new ThrottleHandlerOptions { TimeProvider = _clientTime, Ask = _ => Job, MaxWait = TimeSpan.Zero };
        return new(new ThrottleHandler(throttle, options) { InnerHandler = new OkApi() }) { Timeout = Patience.OfTest };
    }

    private async Task<PermitOutcome> CallAsync(IThrottle throttle, ThrottleRequest request)
    {
        await using var permit = await throttle.PermitAsync(request, _clientTime);
        return await permit.StartAsync();
    }

    /// <summary>Takes the next place, and lets time pass until a call of the earlier place is too late.</summary>
    private async Task LetAnotherCallGoAsync()
    {
        _serverTime.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(PermitOutcome.Started, await CallAsync(_local, new([]) { Rule = Spaced.Id }));
        _serverTime.Advance(TimeSpan.FromSeconds(5));
        Assert.True((await _local.AcquireAsync(new ThrottleRequest([]) { Rule = Spaced.Id })).IsAllowed);
    }

    private async Task<long> RemainingAsync() => (await _local.InspectAsync("paid", ""))!.Value.Limiter.Remaining;
}
