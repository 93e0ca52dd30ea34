using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Server.Remote;

/// <summary>Makes calls with permits or by the outgoing handler, in process or through a server. See <see cref="Payers"/>.</summary>
internal sealed class PermitRig : IAsyncDisposable
{
    private AskingClient _client = null!;

    public static TheoryData<string, bool> PayersAndThrottles => new()
    {
        { "credits", false }, { "quota", false }, { "overflow", false },
        { "credits", true }, { "quota", true }, { "overflow", true },
    };

    public StallingTime ClientTime { get; } = new();

    public VirtualTimeProvider ServerTime { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public LocalThrottle Local { get; private set; } = null!;

    public IThrottle Throttle { get; private set; } = null!;

    public static async Task<PermitRig> StartAsync(string payer, bool isRemote, params Rule[] rates)
    {
        var rig = new PermitRig();
        var store = new LocalRules([.. rates, .. Payers.Of(payer)]);
        rig.Local = new(store, new() { TimeProvider = rig.ServerTime });
        rig._client = await AskingClient.StartAsync(store, rig.Local, rig.ClientTime, TimeProvider.System);
        rig.Throttle = isRemote ? rig._client.Remote : rig.Local;
        await Payers.SpendAllowanceAsync(rig.Local, payer);
        return rig;
    }

    public ValueTask<CallPermit> PermitAsync(ThrottleRequest request) => Throttle.PermitAsync(request, ClientTime);

    public async Task<PermitOutcome> CallAsync(ThrottleRequest request)
    {
        await using var permit = await PermitAsync(request);
        return await permit.StartAsync();
    }

    public HttpClient CreateClient(ThrottleRequest request, HttpMessageHandler? api = null)
    {
        var options = new ThrottleHandlerOptions { TimeProvider = ClientTime, Ask = _ => request, MaxWait = request.MaxWait };
        return new(new ThrottleHandler(Throttle, options) { InnerHandler = api ?? new OkApi() }) { Timeout = Patience.OfTest };
    }

    public static async Task<HttpStatusCode> GetAsync(HttpClient client)
    {
        using var answer = await client.GetAsync(new Uri("http://api.test/"));
        return answer.StatusCode;
    }

    /// <summary>Checks that a call waits in the client, and then lets time pass on both clocks.</summary>
    public async Task<T> EndAfterAsync<T>(TimeSpan wait, Func<Task<T>> begin)
    {
        var waits = ClientTime.NextTimer(state => state is TimedWaiter);
        var call = begin();
        Assert.Same(waits, await Task.WhenAny(call, waits).WaitAsync(Patience.OfTest));
        Pass(wait);
        await ClientTime.FireUntilAsync(call, "the call ends");
        return await call;
    }

    public void Pass(TimeSpan time)
    {
        ServerTime.Advance(time);
        ClientTime.Pass(time);
    }

    public async Task<long> RemainingAsync() => (await Local.InspectAsync("paid", ""))!.Value.Limiter.Remaining;

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await Local.DisposeAsync();
    }
}
