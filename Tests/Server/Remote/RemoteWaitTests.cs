using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Remote;
using Throttle.Tests.Server.Protocols;

namespace Throttle.Tests.Server.Remote;

/// <summary>The fields of a gRPC request that serve callers who wait.</summary>
public sealed class RemoteWaitTests
{
    [Fact]
    public async Task Reserve_WithMoreRules_GetsOneInstantForAll()
    {
        await using var engine = await RemoteHarness.StartAsync(LimitBy.SlidingLog("short", 2, "1s"), LimitBy.SlidingLog("long", 4, "10s"));
        var request = new ThrottleRequest([], MaxWait: TimeSpan.FromMinutes(1)) { Rule = "short" }.WithRules(["long"]);

        var delays = new List<double>();
        for (var call = 0; call < 8; call++)
        {
            var decision = await engine.Throttle.ReserveAsync(request);
            delays.Add(decision.Delay.TotalSeconds);
        }

        Assert.Equal([0, 0, 1, 1, 10, 10, 11, 11], delays);
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, null)]
    [InlineData(false, "stalled")]
    public async Task Acquire_StalledBeyondItsInstant_AsksAgainAndPaysOnce(bool isLevel, string? id)
    {
        var time = new StallingTime();
        var rules = new LocalRules([OneASecond(isLevel), LimitBy.Credits("paid", 9, 9)]);
        var serverTime = new LateTimeProvider();
        await using var local = new LocalThrottle(rules, new() { TimeProvider = serverTime });
        await using var server = await RemoteHarness.StartServerAsync(rules, local);
        using var remote = new RemoteThrottle(RemoteHarness.AddressOf(server), new() { TimeProvider = time });
        await local.AcquireAsync([]);
        var request = new ThrottleRequest([], MaxWait: TimeSpan.FromSeconds(30)) { Id = id is null ? null : new(id) };
        var waits = serverTime.NextTimer();
        var stalled = remote.AcquireAsync(request).AsTask();
        await waits.WaitAsync(Patience.OfTest);

        time.Pass(TimeSpan.FromSeconds(3));
        waits = serverTime.NextTimer();
        serverTime.Pass(TimeSpan.FromSeconds(1));
        await serverTime.FireUntilAsync(Task.WhenAny(waits, stalled), "the caller asks again");

        // With an id, the first permit comes back, so the second request need not wait.
        Assert.Equal(id is null, waits.IsCompleted);
        serverTime.Pass(TimeSpan.FromSeconds(1));
        await serverTime.FireUntilAsync(stalled, "the caller goes");
        Assert.True((await stalled).IsAllowed);
        Assert.Equal((3, 7), (await AllowedOfAsync(local), await CreditsOfAsync(local)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handler_StalledBeyondItsInstant_AsksAgainAndPaysOnce(bool isLevel)
    {
        var time = new StallingTime();
        await using var engine = await RemoteHarness.StartAsync(OneASecond(isLevel), LimitBy.Credits("paid", 9, 9));
        using var api = new OkApi();
        using var client = new HttpClient(new ThrottleHandler(engine.Throttle, new() { TimeProvider = time }) { InnerHandler = api });
        await engine.Local.AcquireAsync([]);
        var waits = time.NextTimer();
        var call = client.GetAsync(new Uri("http://api.test/"));
        await waits.WaitAsync(Patience.OfTest);

        await PassAsync(3);
        Assert.True((await engine.Local.AcquireAsync([])).IsAllowed);
        waits = time.NextTimer();
        await time.FireUntilAsync(Task.WhenAny(waits, call), "the call wakes");
        Assert.False(call.IsCompleted);
        await PassAsync(1);
        await time.FireUntilAsync(call, "the call is sent");

        Assert.Equal(HttpStatusCode.OK, (await call).StatusCode);
        Assert.Equal(6, await CreditsOfAsync(engine.Local));

        Task PassAsync(int seconds)
        {
            time.Pass(TimeSpan.FromSeconds(seconds));
            return engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        }
    }

    [Theory]
    [InlineData("all:a", "a-plans", 1, 200)]
    [InlineData("all:a", "b-paid", 1, 403)]
    [InlineData("all", "b-paid", 32, 200)]
    [InlineData("all", "b-paid", 33, 400)]
    [InlineData("all", "unknown", 1, 400)]
    public async Task Acquire_WithMoreRules_ChecksEachOfThem(string token, string rule, int times, int status)
    {
        await using var node = await ProtocolNode.StartAsync(askNeedsToken: true);
        var names = string.Join(',', Enumerable.Repeat($"'{rule}'", times));

        var reply = await node.SendAsync($"gRPC Acquire {{'rule':'a-paid','attributes':{{'user':'1'}},'moreRules':[{names}]}}", token);

        Assert.Equal(status, reply.Status);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public async Task Reserve_RefusedTrial_CountsOnlyIfNoWaitHelps(long cost, long counted)
    {
        await using var engine = await RemoteHarness.StartAsync(LimitBy.SlidingLog("api", 1, "1h"));
        await engine.Throttle.ReserveAsync(new([]) { Extras = RequestExtras.Trial });

        var refused = await engine.Throttle.ReserveAsync(new([], cost) { Extras = RequestExtras.Trial });

        var counts = Assert.Single((await engine.Local.Usage.GetAsync()).Rows).Counts;
        Assert.Equal((false, 1, counted), (refused.IsAllowed, counts.Allowed, counts.Refused));
    }

    private static Rule OneASecond(bool isLevel) => isLevel ? LimitBy.TokenBucket("rate", 1, "1/s") : LimitBy.SlidingLog("rate", 1, "1s");

    private static async Task<long> CreditsOfAsync(LocalThrottle local) => (await local.InspectAsync("paid", ""))!.Value.Limiter.Remaining;

    private static async Task<long> AllowedOfAsync(LocalThrottle local) =>
        (await local.Usage.GetAsync()).Rows.Where(row => row.Rule == "rate").Sum(row => row.Counts.Allowed);

    private sealed class OkApi : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
    }
}
