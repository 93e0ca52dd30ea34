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
}
