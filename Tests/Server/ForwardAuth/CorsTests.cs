using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>Requests of pages on other origins, from a client that has used up its limit.</summary>
public sealed class CorsTests
{
    private const string App = "https://app.example";
    private const string Origin = $"Origin: {App}";
    private const string Options = "X-Forwarded-Method: OPTIONS";
    private const string AsksForPut = "Access-Control-Request-Method: PUT";
    private const string Rules = """
        version: 1
        rules:
          - { id: all, key: [ip], limit: { algorithm: token-bucket, capacity: 1, refill: 1/d } }
          - { id: wide, key: [ip], limit: { algorithm: token-bucket, capacity: 100, refill: 1/h } }
          - { id: closed, match: { path: /closed }, limit: { algorithm: block } }
          - { id: trial, mode: shadow, limit: { algorithm: block } }
          - { id: preflights, match: { method: OPTIONS }, key: [ip], limit: { algorithm: token-bucket, capacity: 2, refill: 1/h } }
        """;

    [Theory]
    [InlineData("", App, null)]
    [InlineData($"cors=http://localhost:3000&cors=*&cors={App}", App, App)]
    [InlineData($"cors={App}", $"{App}.other.example", null)]
    [InlineData($"cors={App}", "null", null)]
    [InlineData("cors=*", App, "*")]
    [InlineData("cors=*", "*", "*")]
    public async Task Refusal_ForAnOrigin_AllowsCredentialsOnlyIfItIsNamed(string query, string origin, string? allowed)
    {
        await using var node = await StartExhaustedAsync();

        using var refused = await node.SendAsync(HttpMethod.Get, $"/v1/forward-auth?{query}", null, "", ("Origin", origin));

        refused.Headers.TryGetValues("Access-Control-Allow-Origin", out var values);
        Assert.Equal((429, allowed), ((int)refused.StatusCode, values?.Single()));
        Assert.Equal(allowed == App, refused.Headers.Contains("Access-Control-Allow-Credentials"));
    }

    [Theory]
    [InlineData(200, $"cors={App}", Options, Origin, AsksForPut)]
    [InlineData(429, "", Options, Origin, AsksForPut)]
    [InlineData(429, "cors=https://other.example", Options, Origin, AsksForPut)]
    [InlineData(429, "cors=*", Options, AsksForPut)]
    [InlineData(429, "cors=*", Options, Origin)]
    [InlineData(429, "cors=*", "X-Forwarded-Method: GET", Origin, AsksForPut)]
    [InlineData(429, "cors=*", Options, Origin, AsksForPut, "Cookie: a=1")]
    [InlineData(429, "cors=*", Options, Origin, AsksForPut, "X-Forwarded-Uri: /closed")]
    public async Task Request_OverTheLimit_PassesOnlyAsAPreflight(int status, string query, params string[] headers)
    {
        await using var node = await StartExhaustedAsync();

        Assert.Equal(status, await AskAsync(node, query, headers));
    }

    [Fact]
    public async Task Preflights_OverTheLimit_CountUnderTheirOwnRule()
    {
        await using var node = await StartExhaustedAsync();

        foreach (var status in new[] { 200, 200, 429 })
        {
            Assert.Equal(status, await AskAsync(node, "cors=*", Options, Origin, AsksForPut));
        }
    }

    [Theory]
    [InlineData("off", 30)]
    [InlineData("shadow", 30)]
    [InlineData("enforce", 35)]
    public async Task Preflights_WithoutAnEnforcedRuleOfTheirOwn_PassThirtyTimesAMinute(string mode, int passing)
    {
        await using var node = await TestNode.StartAsync($$"""
            version: 1
            rules:
              - { id: all, key: [ip], limit: { algorithm: token-bucket, capacity: 1, refill: 1/d } }
              - id: preflights
                mode: {{mode}}
                match: { method: OPTIONS }
                key: [ip]
                limit: { algorithm: token-bucket, capacity: 35, refill: 1/m }
            """);
        foreach (var client in new[] { "X-Forwarded-For: 192.0.2.1", "X-Forwarded-For: 127.0.0.1" })
        {
            await AskAsync(node, "", client);
            for (var i = 0; i < passing; i++)
            {
                Assert.Equal(200, await AskAsync(node, "cors=*", Options, Origin, AsksForPut, client));
            }
        }

        await node.AdvanceAsync("59s");
        Assert.Equal(429, await AskAsync(node, "cors=*", Options, Origin, AsksForPut));
        await node.AdvanceAsync("1s");
        Assert.Equal(200, await AskAsync(node, "cors=*", Options, Origin, AsksForPut));
    }

    [Fact]
    public async Task Preflight_OfAKeyWhoseBlockEndsBeforeItsLimit_IsRefused()
    {
        await using var node = await StartExhaustedAsync();
        const string Block = """{"limit":{"algorithm":"block"},"until":"2026-01-01T00:01:00Z"}""";
        using var set = await node.SendAsync(HttpMethod.Put, "/v1/overrides/wide/127.0.0.1", Block);

        Assert.Equal(429, await AskAsync(node, "cors=*", Options, Origin, AsksForPut));
    }

    private static async Task<TestNode> StartExhaustedAsync()
    {
        var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "");
        return node;
    }

    private static async Task<int> AskAsync(TestNode node, string query, params string[] headers) =>
        (await RawHttp.SendAsync(node.Address.Port, $"GET /v1/forward-auth?{query}", ["Host: localhost", .. headers])).Status;
}
