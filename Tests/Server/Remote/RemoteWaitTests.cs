using System.Net;
using Throttle.AspNetCore.Outgoing;
using Throttle.Core;
using Throttle.Core.Rules;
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

    [Fact]
    public async Task Handler_StalledBeyondItsInstant_AsksAgainAndPaysOnce()
    {
        var time = new StallingTime();
        await using var engine = await RemoteHarness.StartAsync(LimitBy.SlidingLog("rate", 1, "1s"), LimitBy.Credits("paid", 9, 9));
        using var api = new OkApi();
        using var client = new HttpClient(new ThrottleHandler(engine.Throttle, new() { TimeProvider = time }) { InnerHandler = api });
        await engine.Local.AcquireAsync([]);
        var waits = time.NextTimer();
        var call = client.GetAsync(new Uri("http://api.test/"));
        await waits.WaitAsync(Patience.OfTest);

        await PassAsync(3);
        Assert.True((await engine.Local.AcquireAsync([])).IsAllowed);
        waits = time.NextTimer();
        await Eventually.IsTrueAsync(() => FireUntil(Task.WhenAny(waits, call)), "the call wakes");
        Assert.False(call.IsCompleted);
        await PassAsync(1);
        await Eventually.IsTrueAsync(() => FireUntil(call), "the call is sent");

        Assert.Equal(HttpStatusCode.OK, (await call).StatusCode);
        Assert.Equal(6, (await engine.Local.InspectAsync("paid", ""))!.Value.Limiter.Remaining);

        Task PassAsync(int seconds)
        {
            time.Pass(TimeSpan.FromSeconds(seconds));
            return engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        }

        bool FireUntil(Task task)
        {
            time.FireDue();
            return task.IsCompleted;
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

    private sealed class OkApi : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
    }
}
