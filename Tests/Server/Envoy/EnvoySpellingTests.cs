using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Throttle.Server.Envoy;

namespace Throttle.Tests.Server.Envoy;

/// <summary>Other spellings count alike for a configuration, which has the domain <c>edge</c>, and for rules.</summary>
public sealed class EnvoySpellingTests
{
    private const string Config = """
        domain: edge
        descriptors:
          - { key: path, value: /Login, descriptors: [{ key: method, value: GET, rate_limit: &one { unit: day, requests_per_unit: 1 } }] }
          - { key: path, value: /s/free, descriptors: [{ key: method, rate_limit: { unlimited: true } }] }
          - { key: path, value: '/s/*', descriptors: [{ key: method, rate_limit: *one }] }
          - { key: path, descriptors: [{ key: method, value: PUT, rate_limit: *one }] }
        """;

    private const string Rules = """
        version: 1
        rules:
          - { id: login, match: { path: /Login, method: GET }, limit: &one { algorithm: fixed-window, limit: 1, window: 1d } }
          - { id: links, match: { path: /s/** }, key: [path], limit: *one }
          - { id: writes, match: { method: PUT }, key: [path], limit: *one }
          - { id: free, match: { path: /s/free }, instead-of: [links], limit: { algorithm: unlimited } }
        """;

    private static readonly string[] Domains = ["edge", "throttle"];

    [Theory]
    [InlineData("GET /login", "GET /Login", true)]
    [InlineData("GET /LOGIN/", "GET /Login", true)]
    [InlineData("GET /Login;jsessionid=1", "GET /Login", true)]
    [InlineData("GET /a/b/..;/../login", "GET /Login", true)]
    [InlineData("HEAD /login?x", "GET /Login", true)]
    [InlineData("POST /login", "GET /Login", false)]
    [InlineData("GET /S/aB", "GET /s/aB", true)]
    [InlineData("GET /s/aB;1", "GET /s/aB;2", true)]
    [InlineData("GET /s/aB/", "GET /s/aB", true)]
    [InlineData("PUT /a/", "PUT /a;1", true)]
    [InlineData("PUT /a", "PUT /A", false)]
    [InlineData("GET /s/aB", "GET /s/Ab", false)]
    [InlineData("GET /s/free", "GET /s/free", false)]
    [InlineData("GET /s/FREE", "GET /s/FREE", true)]
    public async Task Request_InAnotherSpelling_SpendsTheSameLimitOnce(string first, string second, bool isShared)
    {
        await using var node = await EnvoyTestNode.StartAsync([new("a.yaml", Config)], rules: Rules);

        foreach (var domain in Domains)
        {
            Assert.Equal(
                (domain, true, !isShared), (domain, await PassesAsync(node, domain, first), await PassesAsync(node, domain, second)));
        }
    }

    [Theory]
    [InlineData(nameof(EnvoyOptions.ExactSpellings), "HEAD /login/;x")]
    [InlineData(nameof(EnvoyOptions.ExactSpellings), "HEAD /Login")]
    [InlineData(nameof(EnvoyOptions.IgnorePathCase), "GET /login")]
    [InlineData(nameof(EnvoyOptions.IgnoreLastSlash), "GET /Login/")]
    public async Task Request_InASpellingThatASettingKeepsApart_HasNoLimit(string setting, string request)
    {
        await using var node = await EnvoyTestNode.StartAsync(
            [new("a.yaml", Config)],
            configure: options => typeof(
                EnvoyOptions).GetProperty(setting)!.SetValue(options, setting == nameof(EnvoyOptions.ExactSpellings)),
            rules: Rules);

        foreach (var domain in Domains)
        {
            Assert.Equal((true, true), (await PassesAsync(node, domain, request), await PassesAsync(node, domain, request)));
        }
    }

    [Theory]
    [InlineData("GET /s/aB;1", "GET /s/aB;2")]
    [InlineData("PUT /a/", "PUT /a")]
    public async Task Spelling_ThatHasHitsOfItsOwn_KeepsThem(string written, string other)
    {
        EnvoyOptions? live = null;
        await using var node = await EnvoyTestNode.StartAsync([new("a.yaml", Config)], configure: options => live = options, rules: Rules);

        foreach (var domain in Domains)
        {
            live!.ExactSpellings = true;
            Assert.True(await PassesAsync(node, domain, written));
            live.ExactSpellings = false;

            Assert.Equal((domain, false, true), (domain, await PassesAsync(node, domain, written), await PassesAsync(node, domain, other)));
        }
    }

    [Theory]
    [InlineData("Bearer trial-1", "bearer trial-1", "BEARER  trial-1")]
    [InlineData("bearer T", "Bearer  T", "Bearer T")]
    [InlineData("basic old-1", "basic  old-1", "basic old-1")]
    public async Task Credentials_InAnotherSpelling_SpendTheSameLimit(string first, string second, string third)
    {
        const string OfTokens = """
            domain: edge
            descriptors:
              - { key: authorization, rate_limit: &two { unit: day, requests_per_unit: 2 } }
              - { key: authorization, value: 'Bearer trial-*', rate_limit: *two }
              - { key: authorization, value: 'basic *', rate_limit: *two }
            """;
        await using var node = await EnvoyTestNode.StartAsync([new("a.yaml", OfTokens)]);

        Assert.Equal("200 200 429 200", await StatusesAsync(node, "authorization", first, second, third, "Bearer other"));
    }

    [Fact]
    public async Task Request_ThatOneOfItsReadingsRefuses_CostsTheOthersNothing()
    {
        const string OfPaths = """
            domain: edge
            descriptors:
              - { key: path, rate_limit: { unit: day, requests_per_unit: 1 } }
              - { key: path, value: /big, rate_limit: { unit: day, requests_per_unit: 3 } }
            """;
        await using var node = await EnvoyTestNode.StartAsync([new("a.yaml", OfPaths)]);

        Assert.Equal("200 429 429 429", await StatusesAsync(node, "path", "/big/", "/big/", "/big/", "/big/"));
        Assert.Equal("200 200 429", await StatusesAsync(node, "path", "/big", "/big", "/big"));
    }

    private static async Task<string> StatusesAsync(EnvoyTestNode node, string key, params string[] values)
    {
        var statuses = new List<int>();
        foreach (var value in values)
        {
            object[] entries = [new { key, value }];
            var body = JsonSerializer.Serialize(new { domain = "edge", descriptors = new[] { new { entries } } });
            statuses.Add((await node.AskAsync(body)).Status);
        }

        return string.Join(' ', statuses);
    }

    private static async Task<bool> PassesAsync(EnvoyTestNode node, string domain, string request)
    {
        object[] entries = [new { key = "path", value = request.Split(' ')[1] }, new { key = "method", value = request.Split(' ')[0] }];
        var body = JsonSerializer.Serialize(new { domain, descriptors = new[] { new { entries } } });
        using var answer = await node.Node.Client.PostAsync("/json", new StringContent(body, Encoding.UTF8, "application/json"));
        var verdict = JsonNode.Parse(await answer.Content.ReadAsStringAsync())!;
        Assert.Single(verdict["statuses"]!.AsArray());
        return (string?)verdict["overallCode"] == "OK";
    }
}
