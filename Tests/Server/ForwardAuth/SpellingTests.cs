using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>Spellings that a backend may ignore, and attributes that a proxy does not send.</summary>
public sealed class SpellingTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: login, match: { path: /login, method: POST }, key: [ip, path], limit: &two { algorithm: sliding-log, limit: 2, window: 1d } }
          - { id: report, match: { path: /report, method: GET }, key: [ip, method], limit: *two }
          - { id: tenants, match: { path: "/t/{tenant}/**" }, key: [tenant], limit: *two }
          - { id: crawlers, match: { agent: "*Googlebot/*" }, limit: *two }
          - { id: scrapers, match: { user-agent: "curl/*" }, limit: *two }
          - { id: keys, match: { path: /api/** }, key: [x-api-key|hash], limit: *two }
          - { id: tokens, match: { path: /me }, key: [token], limit: *two }
          - { id: trials, match: { path: /trial, authorization: "Bearer trial-*" }, limit: *two }
          - { id: files, match: { path: /files/** }, key: [path], limit: *two }
          - { id: writes, match: { method: PUT }, key: [path], limit: *two }
          - { id: old, match: { path: "/v/{version}/**", version: V1 }, limit: *two }
          - { id: jobs, key: [customer], limit: *two }
        """;

    [Theory]
    [InlineData("POST /login/", "POST /login")]
    [InlineData("POST /Login", "POST /login")]
    [InlineData("POST /login;jsessionid=1", "POST /login")]
    [InlineData("POST /%4Cogin%3Bx/", "POST /login")]
    [InlineData("POST /a/b/..;/../login", "POST /login")]
    [InlineData("POST /a/b/%2e%2e;x/../login", "POST /login")]
    [InlineData("POST /login;a%2Fb", "POST /login", "encoded-slash=split")]
    [InlineData("HEAD /Report", "GET /report")]
    [InlineData("GET /files/a/", "GET /files/a")]
    [InlineData("PUT /a;1/", "PUT /a")]
    [InlineData("GET /T/acme;1/x", "GET /t/acme/y")]
    [InlineData("GET /v/v1/x", "GET /v/V1/x")]
    [InlineData("GET /t/acme", "GET /t/acme/y", "rule=tenants")]
    [InlineData("POST /Login/", "POST /login", "rule=login")]
    [InlineData("POST /Login/", "POST /login", "spellings=exact&path-case=ignore&last-slash=ignore")]
    public async Task Request_InAnotherSpelling_TakesOnePermitOfTheSameBucket(string other, string plain, string query = "")
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal("200 200 429 429", await StatusesAsync(node, query, other, plain, other, plain));
    }

    [Theory]
    [InlineData("POST /Login", "path-case=keep")]
    [InlineData("POST /login/", "last-slash=keep")]
    [InlineData("POST /Login", "spellings=exact")]
    [InlineData("POST /login/", "spellings=exact")]
    [InlineData("POST /login;x", "spellings=exact")]
    [InlineData("POST /a/b/..;/../login", "spellings=exact")]
    [InlineData("HEAD /report", "spellings=exact")]
    public async Task Request_InASpellingThatTheQueryKeepsApart_HasNoLimit(string request, string query)
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal("200 200 200", await StatusesAsync(node, query, request, request, request));
    }

    [Theory]
    [InlineData("GET /files/a/")]
    [InlineData("PUT /a;1")]
    public async Task Quota_UnderAWrittenKey_GoesOn(string request)
    {
        await using var node = await TestNode.StartAsync(Rules);
        await StatusesAsync(node, "spellings=exact", request);

        Assert.Equal("200 429", await StatusesAsync(node, "", request, request));
    }

    [Fact]
    public async Task Parameters_ThatDifferInCase_HaveTheirOwnBuckets()
    {
        await using var node = await TestNode.StartAsync(Rules);

        await StatusesAsync(node, "", "GET /t/aB/", "GET /T/Ab/x");

        var buckets = JsonNode.Parse(await node.Client.GetStringAsync("/v1/buckets/tenants"))!["buckets"]!.AsArray();
        Assert.Equal(["Ab", "aB"], buckets.Select(bucket => (string)bucket!["key"]!).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("", "/", "User-Agent", "Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)", null)]
    [InlineData("", "/", "User-Agent", "curl/8.0", null)]
    [InlineData("header=Authorization:token", "/me", "Authorization", "Bearer T", "bEARER  T")]
    [InlineData("header=Authorization", "/trial", "Authorization", "Bearer trial-1", "bearer trial-1")]
    public async Task Header_ThatARuleReads_HasOneBucket(string query, string path, string header, string value, string? other)
    {
        await using var node = await TestNode.StartAsync(Rules);
        var statuses = new List<int>();

        foreach (var sent in (string[])[value, other ?? value, value])
        {
            using var answer =
                await node.SendAsync(HttpMethod.Get, $"/v1/forward-auth?{query}", null, "", ("X-Forwarded-Uri", path), (header, sent));
            statuses.Add((int)answer.StatusCode);
        }

        Assert.Equal([200, 200, 429], statuses);
    }

    [Theory]
    [InlineData(
        "", "GET /api/orders", "The rule 'keys' limits none of these requests, because they lack the attribute 'x-api-key'; add header=x-api-key")]
    [InlineData(
        "rule=jobs", "GET /", "The rule 'jobs' counts these requests together, because they lack the attribute 'customer'; add header=NAME:customer")]
    [InlineData("header=X-Api-Key", "GET /api/orders", null)]
    [InlineData("", "GET /t/acme/x", null)]
    public async Task Attribute_ThatTheQueryDoesNotProvide_IsNamedOnce(string query, string request, string? warning)
    {
        using var log = new LoggedWarnings();
        await using var node = await TestNode.StartAsync(Rules, addServices: services => services.AddSingleton<ILoggerProvider>(log));

        await StatusesAsync(node, query, request, request, request);

        var lines = log.Lines.Where(line => line.StartsWith("The rule", StringComparison.Ordinal));
        Assert.Equal(warning is null ? [] : [warning], lines.Select(line => line[..Math.Min(line.Length, warning?.Length ?? line.Length)]));
    }

    [Theory]
    [InlineData("header=X-Api-Key", "/api/orders", "X-Api-Key", 429)]
    [InlineData("header=Authorization:token", "/me", "Authorization", 429)]
    [InlineData("header=X-Api-Key&spellings=exact", "/api/orders", "X-Api-Key", 200)]
    public async Task Header_WithAFurtherLine_HasTheKeyOfItsFirst(string query, string path, string header, int third)
    {
        await using var node = await TestNode.StartAsync(Rules);

        var statuses = new List<int>();
        foreach (var lines in (string[][])[["bearer K"], ["bearer K", "1"], ["bearer K", "2"]])
        {
            string[] fields = ["Host: 127.0.0.1", $"X-Forwarded-Uri: {path}", .. lines.Select(line => $"{header}: {line}")];
            var answer = await RawHttp.SendAsync(node.Address.Port, $"GET /v1/forward-auth?{query}", fields);
            statuses.Add(answer.Status);
        }

        Assert.Equal([200, 200, third], statuses);
    }

    [Fact]
    public async Task Queue_WithoutConditions_IsNamedOnce()
    {
        const string Queue = "{ version: 1, rules: [{ id: mail, key: [ip], limit: { algorithm: queue, capacity: 10, drain: 1/s } }] }";
        using var log = new LoggedWarnings();
        await using var node = await TestNode.StartAsync(Queue, addServices: services => services.AddSingleton<ILoggerProvider>(log));

        await StatusesAsync(node, "", "GET /", "GET /");

        Assert.Single(log.Lines, line => line.StartsWith("The queue 'mail' also limits ordinary requests", StringComparison.Ordinal));
    }

    private static async Task<string> StatusesAsync(TestNode node, string query, params string[] requests)
    {
        var statuses = new List<int>();
        foreach (var parts in requests.Select(request => request.Split(' ')))
        {
            using var answer = await node.SendAsync(
                HttpMethod.Get, $"/v1/forward-auth?{query}", null, "", ("X-Forwarded-Method", parts[0]), ("X-Forwarded-Uri", parts[1]));
            statuses.Add((int)answer.StatusCode);
        }

        return string.Join(' ', statuses);
    }
}
