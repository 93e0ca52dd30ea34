using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Trace;
using Throttle.Server.Hosting;

namespace Throttle.Tests.Server.Http;

/// <summary>The standard variables of OpenTelemetry.</summary>
[Trait("Category", "Exhaustive")]
public sealed class OtlpTests
{
    private const string Ask = """{"attributes":{"user":"a","path":"/api/x"}}""";

    [Fact]
    public async Task Server_WithAnEndpoint_SendsMetricsAndTraces()
    {
        await using var collector = await OtlpCollector.StartAsync();
        await using (var node = await StartAsync(
            ("OTEL_EXPORTER_OTLP_ENDPOINT", collector.Address),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"),
            ("OTEL_SERVICE_NAME", "limits-of-berlin")))
        {
            Assert.Equal(200, (await node.AskAsync(Ask)).Status);
            Assert.Contains("throttle_decisions_total", await node.Client.GetStringAsync("/metrics"), StringComparison.Ordinal);
        }

        // The end of the server has sent the rest.
        var metrics = collector.TextOf("/v1/metrics");
        Assert.Contains("throttle.decisions", metrics, StringComparison.Ordinal);
        Assert.Contains("limits-of-berlin", metrics, StringComparison.Ordinal);
        var traces = collector.TextOf("/v1/traces");
        Assert.Contains("throttle.decide", traces, StringComparison.Ordinal);
        Assert.Contains("POST /v1/acquire", traces, StringComparison.Ordinal);
        Assert.Contains("http.response.status_code", traces, StringComparison.Ordinal);
        Assert.Contains("limits-of-berlin", traces, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_WithAnEndpointForMetricsAlone_SendsNoTraces()
    {
        await using var collector = await OtlpCollector.StartAsync();
        await using (var node = await StartAsync(
            ("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", $"{collector.Address}/mine"),
            ("OTEL_EXPORTER_OTLP_METRICS_PROTOCOL", "http/protobuf")))
        {
            await node.AskAsync(Ask);
            Assert.Null(node.Node.Services.GetService<TracerProvider>());
        }

        Assert.Contains("throttle.decisions", collector.TextOf("/mine"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("OTEL_SERVICE_NAME", "throttle")]
    [InlineData("OTEL_SDK_DISABLED", "true")]
    [InlineData("OTEL_TRACES_EXPORTER", "none")]
    public async Task Server_TurnedOff_SendsNothingAndKeepsItsMetrics(string variable, string value)
    {
        await using var node = await StartAsync(
            (variable, value), ("OTEL_EXPORTER_OTLP_ENDPOINT", variable == "OTEL_SERVICE_NAME" ? "" : "http://127.0.0.1:9"));
        await node.AskAsync(Ask);

        Assert.Null(node.Node.Services.GetService<TracerProvider>());
        Assert.Contains("throttle_decisions_total", await node.Client.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Server_WithVariablesThatCannotBeUsed_NamesThem()
    {
        var thrown = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync(
            ("OTEL_EXPORTER_OTLP_ENDPOINT", "collector:4317"), ("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "http/json")));

        ApprovedMessages.Expect("wrong variables", thrown.Message);
    }

    private static Task<TestNode> StartAsync(params (string Name, string Value)[] variables) => TestNode.StartAsync(configure: server =>
        server.Telemetry = new ConfigurationBuilder().AddInMemoryCollection(variables.ToDictionary(v => v.Name, v => (string?)v.Value)).Build());
}
