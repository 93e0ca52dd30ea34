using Throttle.Core;

namespace Throttle.Tests.Server.Http;

public sealed class RequestCountTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: one, key: [user], limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
          - { id: two, key: [team], limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
          - { id: trial, key: [trial], mode: shadow, limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
          - { id: mail, key: [box], limit: { algorithm: queue, capacity: 9, drain: 1/h } }
        """;

    [Fact]
    public async Task Requests_OfEveryShape_CountOnceAndSeriesStartAtZero()
    {
        await using var node = await TestNode.StartAsync(Rules);
        ThrottleRequest[] shapes =
        [
            new([("user", "a")]), new([("user", "b"), ("team", "b"), ("trial", "b")]), new([("user", "c")]) { MaxWait = TimeSpan.FromSeconds(1) },
            new([("trial", "d")]), new([("other", "e")]),
        ];
        await node.Node.Throttle.ReserveEachAsync(shapes);
        foreach (var request in shapes)
        {
            await node.Node.Throttle.PeekAsync(request);
            await node.Node.Throttle.AcquireAsync(request);
        }

        await node.AdvanceAsync("1s");

        Assert.EndsWith("\"requests\":{\"allowed\":7,\"refused\":3}}", await node.Client.GetStringAsync("/v1/series"), StringComparison.Ordinal);
        Assert.DoesNotContain("requests", await node.Client.GetStringAsync("/v1/series?rule=one"), StringComparison.Ordinal);
        var samples = PrometheusParser.Parse(await node.Client.GetStringAsync("/metrics")).Samples;
        Assert.Equal(7, samples["""throttle_requests_total{outcome="allowed"}"""]);
        Assert.Equal(3, samples["""throttle_requests_total{outcome="refused"}"""]);
        Assert.Equal(0, samples["""throttle_work_total{outcome="failed",rule="mail"}"""]);
        Assert.Equal(0, samples["""throttle_decisions_total{outcome="error",rule="one"}"""]);
        Assert.Equal(0, samples["""throttle_permits_returned_total{rule="one"}"""]);
    }
}
