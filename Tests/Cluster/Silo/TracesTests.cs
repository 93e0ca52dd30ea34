using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Configuration;
using Throttle.Core.Engine;
using Throttle.Server;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>The trace of a request to a silo.</summary>
public sealed class TracesTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: daily, key: [user], limit: { algorithm: fixed-window, limit: 5, calendar: day } }
        """;

    [Fact]
    public async Task Request_ToASilo_IsOneTraceDownToTheStorage()
    {
        using var folder = new TempFolder();
        await using var silo = await StartAsync(folder);
        using var trace = new TraceRecorder(ThrottleTraces.SourceName, "Microsoft.Orleans.Application");
        using var client = new HttpClient { BaseAddress = new Uri(silo.Addresses[0]) };
        client.DefaultRequestHeaders.Add("traceparent", $"00-{trace.Parent.TraceId}-{trace.Parent.SpanId}-01");

        using var answer = await client.PostAsync("/v1/acquire", new StringContent("""{"attributes":{"user":"alice"}}"""));

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        await Eventually.IsTrueAsync(() => trace.Spans.Any(span => span.OperationName == "throttle.decide"), "the decision's span has ended");
        var write = Assert.Single(trace.Spans, span => span.OperationName == "throttle.store" && "write".Equals(span.GetTagItem("throttle.operation")));
        Assert.Equal("bucket", write.GetTagItem("throttle.record"));
        var ancestors = AncestorsOf(write, trace.Spans).ToList();
        Assert.Contains("throttle.call", ancestors);
        Assert.Contains("throttle.decide", ancestors);
        await silo.StopAsync(CancellationToken.None);
    }

    private static IEnumerable<string> AncestorsOf(Activity span, IReadOnlyList<Activity> spans)
    {
        for (var parent = span; parent is not null; parent = spans.FirstOrDefault(other => other.SpanId == parent.ParentSpanId))
        {
            yield return parent.OperationName;
        }
    }

    // Nobody listens for the traces. Their spans are looked at in this process.
    private static Task<ThrottleServer> StartAsync(TempFolder folder) => SiloServer.StartAsync(
        [("Cluster:Data", folder.PathOf("data")), ("Rules", folder.Write("rules.yaml", Rules))],
        configure: server => server.Telemetry = new ConfigurationBuilder()
            .AddInMemoryCollection([new("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://127.0.0.1:9")]).Build());
}
