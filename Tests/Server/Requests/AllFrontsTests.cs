using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Server.Envoy.Protocol;
using Throttle.Server.Kuadrant.Protocol;
using Throttle.Server.Replay;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Requests;

/// <summary>One table of requests goes through every front to one throttle. Each request must take one permit from the bucket that the table names.</summary>
public sealed class AllFrontsTests : IAsyncLifetime
{
    private const string Kuadrant = "kuadrant.service.ratelimit.v1.RateLimitService/";

    private const string Rules = """
        version: 1
        rules:
          - { id: path, key: [path], limit: &limit { algorithm: fixed-window, limit: 1000, window: 1d } }
          - { id: host, key: [host], limit: *limit }
          - { id: method, key: [method], limit: *limit }
          - { id: ip, key: [ip], limit: *limit }
        """;

    private TestNode _node = null!;
    private GrpcCaller _caller = null!;
    private WebApplication _app = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        _caller = new(_node.Node);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(options => options.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRouting().AddSingleton(_node.Node.Throttle).AddSingleton(_node.Node.Rules).AddThrottleMiddleware(
            options => (options.Proxies, options.IgnoresPathCase, options.IgnoresLastSlash) = (TrustedProxies.Parse(["127.0.0.1"]), false, false));
        _app = builder.Build();
        _app.UseThrottle();
        await _app.StartAsync();
    }

    public async Task DisposeAsync()
    {
        _caller.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData("middleware")]
    [InlineData("forward auth")]
    [InlineData("Envoy JSON")]
    [InlineData("Envoy gRPC")]
    [InlineData("Kuadrant Report")]
    [InlineData("Kuadrant Reserve")]
    [InlineData("replay")]
    public async Task Request_ThroughAnyFront_CountsInTheSameBucket(string front)
    {
        var rows = Rows().ToArray();
        Assert.InRange(rows.Length, 70, int.MaxValue);
        foreach (var (part, written, normal, application) in rows)
        {
            var value = new[] { normal, application, written }.First(cell => cell != RequestTable.Refused);
            value = InKey(front, value);
            var key = _node.Node.Rules.Current.Rules.Single(rule => rule.Id == part).KeyOf(new Attributes(part, value).BoundInKeys());
            await _node.Node.Throttle.RunAsync(part, key, new ResetOp());

            var isAccepted = await SendAsync(front, new(StringComparer.Ordinal) { ["method"] = "GET", ["host"] = "shop.example", ["path"] = "/", ["ip"] = "192.0.2.9", [part] = written });

            // Only a front whose error reaches the end user may refuse. In a log, a line without a valid method is no request.
            var isRefused = front switch
            {
                "middleware" => application == RequestTable.Refused,
                "forward auth" => (normal, application) is (RequestTable.Refused, RequestTable.Refused)
                    || written is "/a%zz" or "/a%" or "/a%4" or "/%u0061pi",
                "replay" => part == "method" && normal == RequestTable.Refused,
                _ => false,
            };
            var remaining = (await _node.Node.Throttle.InspectAsync(part, key))!.Value.Limiter.Remaining;
            Assert.Equal((written, !isRefused, isRefused ? 1000L : 999L), (written, isAccepted, remaining));
        }
    }

    /// <summary>A key has no parameters and no last slash. The options of this middleware keep the slash.</summary>
    private static string InKey(string front, string value) => value switch
    {
        "/a;b=c" => "/a",
        "/api/" or "/login/" when front != "middleware" => value.TrimEnd('/'),
        _ => value,
    };

    /// <summary>The table and long values. Rows without a host or an address are left out, because they name no bucket.</summary>
    private static IEnumerable<(string Part, string Written, string Normal, string Application)> Rows() =>
        RequestTable.Rows(seesApplication: false).Zip(RequestTable.Rows(seesApplication: true), (row, other) => ((string)row[0], (string)row[1], (string)row[2], (string)other[2]))
            .Where(row => row is not (("host", "", _, _) or ("ip", _, "127.0.0.1", _)))
            .Concat(new[] { 1_000, 1_001, 1_025, 8_000 }.Select(length => "/".PadRight(length, 'x')).Select(path => ("path", $"/{path}?page=2", path, path)))
            .Append(("path", "/".PadRight(9_000, 'x'), RequestTable.Refused, RequestTable.Refused));

    private async Task<bool> SendAsync(string front, Dictionary<string, string> parts)
    {
        var (method, host, path, ip) = (parts["method"], parts["host"], parts["path"], parts["ip"]);
        var descriptor = new RateLimitDescriptor { Entries = { parts.Select(part => new RateLimitDescriptor.Types.Entry { Key = part.Key, Value = part.Value }) } };
        var call = new RateLimitRequest { Domain = "shop", Descriptors = { descriptor } };
        return front switch
        {
            "middleware" => (await RawHttp.SendAsync(new Uri(_app.Urls.Single()).Port, $"{method} {path}", $"Host: {host}", $"X-Forwarded-For: {ip}")).Status == 404,
            "forward auth" => (await RawHttp.SendAsync(
                _node.Address.Port, "GET /v1/forward-auth", "Host: localhost", $"X-Forwarded-Method: {method}", $"X-Forwarded-Host: {host}", $"X-Forwarded-Uri: {path}", $"X-Forwarded-For: {ip}")).Status == 200,
            "Envoy JSON" => (await _node.AskAsync(JsonFormatter.Default.Format(call), "/json")).Status == 200,
            "Envoy gRPC" => await CallAsync("envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit", call),
            "Kuadrant Report" => await CallAsync($"{Kuadrant}Report", call),
            "Kuadrant Reserve" => (await _caller.AskAsync<ReserveRequest, ReserveResponse>($"{Kuadrant}Reserve", new() { Domain = "shop", Descriptors = { descriptor }, Amount = 1 })).ReservationId.Length > 0,
            _ => await ReplayAsync(JsonSerializer.Serialize(new { time_iso8601 = "2026-01-01T00:00:00Z", remote_addr = ip, host, request = $"{method} {path} HTTP/1.1" })),
        };
    }

    private async Task<bool> CallAsync(string method, RateLimitRequest call) =>
        (await _caller.AskAsync<RateLimitRequest, RateLimitResponse>(method, call)).OverallCode == RateLimitResponse.Types.Code.Ok;

    private async Task<bool> ReplayAsync(string line) =>
        (await _node.Node.Throttle.ReserveAsync(new ReplayFormats(new()).Find(ReplayFormats.NginxJson)!.Read(Encoding.UTF8.GetBytes(line)).Request))
            .Rules.DistinctBy(answer => answer.Rule.Id).Count() == 4;
}
