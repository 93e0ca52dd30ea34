using System.Text.Json.Nodes;
using Throttle.Core;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>Paths that applications read in different ways.</summary>
public sealed class AmbiguousPathTests
{
    private const string Once = "limit: { algorithm: token-bucket, capacity: 1, refill: 1/h }";
    private const string Rules = $$"""
        version: 1
        rules:
          - { id: all, key: [ip], limit: { algorithm: token-bucket, capacity: 10, refill: 1/h } }
          - { id: users, match: { path: /users/*/mail }, key: [ip], {{Once}} }
          - { id: files, match: { path: /files/** }, key: [path], {{Once}} }
          - { id: free, match: { path: /free/** }, instead-of: [all, users], limit: { algorithm: unlimited } }
          - { id: closed, match: { path: /closed }, limit: { algorithm: block, forbidden: true } }
        """;

    [Theory]
    [InlineData("/users/a%2Fb/mail")]
    [InlineData("/users/a%5Cb/mail")]
    [InlineData("/users%2fa%5cmail")]
    [InlineData("/users%2Fa%252Fb/mail")]
    [InlineData("/users\\a%5Cb/mail")]
    [InlineData("/x%2Fy/%2e%2E/users%2Fa/mail")]
    [InlineData("/x//../users/a/mail")]
    [InlineData("/free/..%2Fusers/a/mail")]
    [InlineData("/users/..%2Ffree/mail")]
    [InlineData("/users/%0A/mail")]
    [InlineData("/users/a/mail%0a")]
    [InlineData("/users%c0%afa/mai%E0%81%AC")]
    [InlineData("/users%5Ca%2Fb/mail", "encoded-slash=keep")]
    [InlineData("/users%2Fa%5Cb/mail", "encoded-slash=split")]
    [InlineData("/USERS%2Fa/mail%2F", "path-case=ignore&last-slash=ignore")]
    public async Task Path_ThatOneReadingLimits_CountsOnce(string target, string query = "")
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal(200, await AskAsync(node, target, query));
        Assert.Equal(429, await AskAsync(node, target, query));
        Assert.Equal(429, await AskAsync(node, "/users/a/mail"));
        Assert.Equal(9, await RemainingAsync(node));
    }

    [Theory]
    [InlineData("", "\"all\";r=9;t=3600, \"files\";r=0;t=3600")]
    [InlineData("rule=files", "\"files\";r=0;t=3600")]
    public async Task Path_AsAKeyThatOneReadingHasSpent_IsRefusedAndCostsNothing(string query, string field)
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "/files/a/b");

        using var refused = await SendAsync(node, "/files/a%2Fb", query);

        Assert.Equal((429, field), ((int)refused.StatusCode, refused.Headers.GetValues("RateLimit").Single()));
        Assert.Equal(9, await RemainingAsync(node));
        Assert.Equal(200, await AskAsync(node, "/files/a%2Fb", "encoded-slash=keep"));
    }

    [Theory]
    [InlineData("/free/..%2Fclosed", "", 403)]
    [InlineData("/files/..%5Cclosed", "", 403)]
    [InlineData("/free/..%2Fclosed", "encoded-slash=keep", 200)]
    [InlineData("/a%2Fb", "rule=none", 400)]
    [InlineData("/a%2Fb%00", "", 400)]
    [InlineData("/a%2Fb%", "", 400)]
    [InlineData("/a%2Fb?%", "", 200)]
    public async Task Path_ThatIsBlockedOrMalformed_IsRefused(string target, string query, int status)
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal(status, await AskAsync(node, target, query));
    }

    [Theory]
    [InlineData(8192, 200)]
    [InlineData(8193, 400)]
    public async Task Path_AroundTheLongest_IsReadUpToIt(int length, int status)
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal(status, await AskAsync(node, "/files/a\\b%2F%5C//../%0A".PadRight(length, 'a')));
    }

    [Theory]
    [InlineData(UnmatchedRequests.Allow, 200)]
    [InlineData(UnmatchedRequests.Refuse, 429)]
    public async Task Path_WithAReadingThatMatchesNoRule_IsTreatedAsUnmatched(UnmatchedRequests unmatched, int status)
    {
        const string OnlyFiles = $$"""{ version: 1, rules: [{ id: files, match: { path: /files/** }, {{Once}} }] }""";
        await using var node = await TestNode.StartAsync(OnlyFiles, server => server.Options.Unmatched = unmatched);

        Assert.Equal(status, await AskAsync(node, "/files/..%2Fadmin"));
    }

    private static Task<HttpResponseMessage> SendAsync(TestNode node, string target, string query) =>
        node.SendAsync(HttpMethod.Get, $"/v1/forward-auth?{query}", null, "", ("X-Forwarded-Uri", target));

    private static async Task<int> AskAsync(TestNode node, string target, string query = "")
    {
        using var answer = await SendAsync(node, target, query);
        return (int)answer.StatusCode;
    }

    private static async Task<long> RemainingAsync(TestNode node) =>
        (long)JsonNode.Parse(await node.Client.GetStringAsync("/v1/buckets/all/127.0.0.1"))!["remaining"]!;
}
