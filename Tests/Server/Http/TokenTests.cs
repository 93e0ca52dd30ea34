using System.Net;
using System.Text.Json;
using Throttle.Server.Access;

namespace Throttle.Tests.Server.Http;

/// <summary>Tokens that allow only some operations, or only some rules.</summary>
public sealed class TokenTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - id: team-a-api
            match: { team: a }
            key: [user]
            limit: { algorithm: token-bucket, capacity: 20, refill: 10/s }
          - id: team-b-api
            match: { team: b }
            key: [user]
            limit: { algorithm: token-bucket, capacity: 20, refill: 10/s }
        """;

    private const string AskA = """{"attributes":{"team":"a","user":"42"}}""";
    private const string Admin = "an-admin-token";
    private const string AskB = """{"attributes":{"team":"b","user":"42"}}""";

    private readonly TempFolder _folder = new();

    private string TokenFile => _folder.PathOf("tokens.json");

    /// <summary>Requests, and the scope that each needs.</summary>
    public static TheoryData<string, string, string?, AccessScopes> Requests => new()
    {
        { "POST", "/v1/acquire", AskA, AccessScopes.Ask },
        { "POST", "/v1/acquire", $"[{AskA}]", AccessScopes.Ask },
        { "POST", "/v1/holds", AskA, AccessScopes.Ask },
        { "POST", "/v1/start", """{"attributes":{"user":"42"},"at":1767225600}""", AccessScopes.Ask },
        { "GET", "/v1/forward-auth", null, AccessScopes.Ask },
        { "POST", "/v1/GetRateLimits", """{"requests":[{"name":"x","uniqueKey":"y","hits":1,"limit":5,"duration":1000}]}""", AccessScopes.Ask },
        { "POST", "/v1/return", AskA, AccessScopes.Refund },
        { "GET", "/v1/rules", null, AccessScopes.Read },
        { "GET", "/v1/buckets/team-a-api/42", null, AccessScopes.Read },
        { "GET", "/v1/audit", null, AccessScopes.Read },
        { "GET", "/metrics", null, AccessScopes.Read },
        { "DELETE", "/v1/buckets/team-a-api/42", null, AccessScopes.Edit },
        { "PUT", "/v1/overrides/team-a-api/42", """{"limit":{"algorithm":"unlimited"}}""", AccessScopes.Edit },
        { "POST", "/v1/clock", """{"advance":"1s"}""", AccessScopes.Admin },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Request_IsAcceptedOnlyWithItsScope(string method, string path, string? body, AccessScopes needed)
    {
        AccessScopes[] all = [AccessScopes.Ask, AccessScopes.Refund, AccessScopes.Read, AccessScopes.Edit, AccessScopes.Admin];
        var tokens = await WriteAsync([.. all.Select(scope => (scope.ToString(), scope, Array.Empty<string>()))]);
        await using var node = await StartAsync(askNeedsToken: true);
        Assert.Equal((401, "token-missing"), await SendAsync(node, method, path, body, null));
        Assert.Equal((401, "token-wrong"), await SendAsync(node, method, path, body, AccessToken.Create()));
        for (var i = 0; i < all.Length; i++)
        {
            var isEnough = all[i].HasFlag(needed);
            Assert.Equal(isEnough ? (200, "") : (403, "scope-missing"), await SendAsync(node, method, path, body, tokens[i]));
        }
    }

    [Fact]
    public async Task Asking_IsOpenUnlessItNeedsAToken()
    {
        await WriteAsync(("a", AccessScopes.Ask, []));
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((200, ""), await SendAsync(node, "POST", "/v1/acquire", AskA, null));
        Assert.Equal((401, "token-missing"), await SendAsync(node, "POST", "/v1/return", AskA, null));
        Assert.Equal((401, "token-missing"), await SendAsync(node, "GET", "/v1/rules", null, null));
    }

    [Fact]
    public async Task TokenForSomeRules_IsRefusedForOthersAndForAll()
    {
        var token = (await WriteAsync(("a", AccessScopes.Admin, ["team-a-*"])))[0];
        await using var node = await StartAsync(askNeedsToken: true);
        Assert.Equal((200, ""), await SendAsync(node, "POST", "/v1/acquire", AskA, token));
        Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "POST", "/v1/acquire", AskB, token));
        Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "POST", "/v1/acquire", """{"rule":"team-b-api","key":"42"}""", token));
        Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "POST", "/v1/holds", AskB, token));
        Assert.Equal((200, ""), await SendAsync(node, "POST", "/v1/return", AskA, token));
        Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "POST", "/v1/return", AskB, token));
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/rules/team-a-api", null, token));
        foreach (var path in (string[])["/v1/rules/team-b-api", "/v1/rules", "/v1/audit", "/metrics", "/v1/usage?rule=team-b-api", "/v1/usage", "/v1/explain?rule=team-b-api&key=42", "/v1/search?key=42", "/v1/tail", "/v1/cluster", "/v1/buckets/team-b-api"])
        {
            Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "GET", path, null, token));
        }

        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/usage?rule=team-a-api", null, token));
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/explain?rule=team-a-api&key=42", null, token));
        Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "POST", "/v1/GetRateLimits", """{"requests":[]}""", token));

        // In a batch, only the faulty request fails. No permit of the other team was taken.
        using var batch = await node.SendAsync(HttpMethod.Post, "/v1/acquire", $"[{AskA},{AskB}]", "application/json", ("Authorization", $"Bearer {token}"));
        using var answers = JsonDocument.Parse(await batch.Content.ReadAsStringAsync());
        Assert.True(answers.RootElement[0].GetProperty("allowed").GetBoolean());
        Assert.Equal("rule-not-covered", answers.RootElement[1].GetProperty("error").GetProperty("code").GetString());
        Assert.Equal(20, (await node.Node.Throttle.InspectAsync("team-b-api", "42"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task WrongTokens_LockTheAddressOutForAWhile()
    {
        var token = (await WriteAsync(("a", AccessScopes.Read, [])))[0];
        await using var node = await TestNode.StartAsync(Rules, server => (server.Options.Tokens, server.Options.AdminToken) = (TokenFile, Admin));
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/rules", null, Admin));
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal((401, "token-wrong"), await SendAsync(node, "GET", "/v1/rules", null, $"guess-{i}"));
        }

        // Not even the right admin token is accepted now, so nobody learns whether a guess was right.
        using var locked = await node.SendAsync(HttpMethod.Get, "/v1/rules", null, "application/json", ("Authorization", $"Bearer {Admin}"));
        Assert.Equal(HttpStatusCode.TooManyRequests, locked.StatusCode);
        Assert.InRange(locked.Headers.RetryAfter!.Delta!.Value.TotalSeconds, 1, 6);

        // Nobody can guess a generated token, so others behind the same proxy are not locked out.
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/rules", null, token));
        Assert.Equal((200, ""), await SendAsync(node, "POST", "/v1/acquire", AskA, null));
    }

    /// <summary>Limits that come with a request belong to no rule, so that a token for some rules must not refill them.</summary>
    [Fact]
    public async Task TokenForSomeRules_CannotRefillALimitThatComesWithTheRequest()
    {
        const string Take = """{"requests":[{"name":"x","uniqueKey":"y","hits":5,"limit":5,"duration":3600000}]}""";
        var token = (await WriteAsync(("a", AccessScopes.Refund, ["team-a-*"])))[0];
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((200, ""), await SendAsync(node, "POST", "/v1/GetRateLimits", Take, null));
        using var answer = await node.SendAsync(
            HttpMethod.Post, "/v1/GetRateLimits", Take.Replace("\"hits\":5", "\"hits\":-5", StringComparison.Ordinal), "application/json", ("Authorization", $"Bearer {token}"));
        Assert.Contains("is only for some rules", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Token_InAnotherPlaceOrCase_IsNotAccepted()
    {
        var token = (await WriteAsync(("a", AccessScopes.Read, [])))[0];
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((400, "unknown-field"), await SendAsync(node, "GET", $"/v1/rules?token={token}", null, null));
        Assert.Equal((401, "token-wrong"), await SendAsync(node, "GET", "/v1/rules", null, token.ToUpperInvariant()));
        Assert.Equal((401, "token-wrong"), await SendAsync(node, "GET", "/v1/rules", null, token[..^1]));
        Assert.Equal((401, "token-wrong"), await SendAsync(node, "GET", "/v1/rules", null, AccessToken.HashOf(token)));
    }

    [Fact]
    public async Task TokenFile_IsFollowed()
    {
        var old = (await WriteAsync(("old", AccessScopes.Read, [])))[0];
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/rules", null, old));

        // A faulty edit changes nothing. The next edit replaces the token.
        await File.WriteAllTextAsync(TokenFile, """{"tokens":[{"name":"x"}]}""");
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/rules", null, old));
        var next = (await WriteAsync(("new", AccessScopes.Read, [])))[0];
        var status = 0;
        await Eventually.IsTrueAsync(
            async () =>
            {
                // Each wrong token counts, so this asks with the old one.
                (status, _) = await SendAsync(node, "GET", "/v1/rules", null, old);
                return status != 200;
            },
            "the old token is refused");
        Assert.Equal(401, status);
        Assert.Equal((200, ""), await SendAsync(node, "GET", "/v1/rules", null, next));
    }

    [Fact]
    public async Task ExpiredToken_IsRefused()
    {
        var secret = AccessToken.Create();
        await new TokenList([new("a", AccessScopes.Read, AccessToken.HashOf(secret)) { Until = DateTimeOffset.UnixEpoch }]).WriteAsync(TokenFile, default);
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((401, "token-wrong"), await SendAsync(node, "GET", "/v1/rules", null, secret));
    }

    [Fact]
    public async Task Edit_IsRecordedUnderTheNameOfTheToken()
    {
        var token = (await WriteAsync(("deploy", AccessScopes.Admin, [])))[0];
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((200, ""), await SendAsync(node, "DELETE", "/v1/buckets/team-a-api/42", null, token));
        using var audit = await node.SendAsync(HttpMethod.Get, "/v1/audit", null, "application/json", ("Authorization", $"Bearer {token}"));
        Assert.Contains("\"author\":\"deploy\"", await audit.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Banner_SaysWhenItsExamplesNeedAToken(bool askNeedsToken)
    {
        await WriteAsync(("a", AccessScopes.Ask, []));
        await using var node = await StartAsync(askNeedsToken);
        await using var banner = new StringWriter();
        node.Node.Show(banner);
        Assert.Equal(askNeedsToken, banner.ToString().Contains("redis-cli -a TOKEN", StringComparison.Ordinal));
    }

    [Fact]
    public async Task LimitedToken_CannotTakeOverTheBucketsOfARemovedRule()
    {
        var tokens = await WriteAsync(("a", AccessScopes.Edit, ["team-a-*"]), ("all", AccessScopes.Edit, []));
        await using var node = await StartAsync(askNeedsToken: false);
        Assert.Equal((200, ""), await SendAsync(node, "DELETE", "/v1/rules/team-b-api", null, tokens[1]));
        const string Taking = """{"match":{"team":"a"},"key":"user","buckets":"team-b-api","limit":{"algorithm":"credits","max":1}}""";

        Assert.Equal((403, "rule-not-covered"), await SendAsync(node, "PUT", "/v1/rules/team-a-api", Taking, tokens[0]));
        Assert.Equal((200, ""), await SendAsync(node, "PUT", "/v1/rules/team-a-api", Taking, tokens[1]));
        Assert.Equal((200, ""), await SendAsync(node, "PUT", "/v1/rules/team-a-api", Taking, tokens[0]));
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<(int Status, string Code)> SendAsync(TestNode node, string method, string path, string? body, string? token)
    {
        using var answer = await node.SendAsync(
            new HttpMethod(method), path, body, "application/json", token is null ? [] : [("Authorization", $"Bearer {token}")]);
        var text = await answer.Content.ReadAsStringAsync();
        if (answer.IsSuccessStatusCode)
        {
            return (200, "");
        }

        using var problem = JsonDocument.Parse(text);
        return ((int)answer.StatusCode, problem.RootElement.GetProperty("code").GetString()!);
    }

    private Task<TestNode> StartAsync(bool askNeedsToken) =>
        TestNode.StartAsync(Rules, server => (server.Options.Tokens, server.Options.AskNeedsToken) = (TokenFile, askNeedsToken));

    private async Task<string[]> WriteAsync(params (string Name, AccessScopes Scopes, string[] Rules)[] tokens)
    {
        var secrets = Array.ConvertAll(tokens, _ => AccessToken.Create());
        await new TokenList([.. tokens.Zip(secrets, (token, secret) => new AccessToken(token.Name, token.Scopes, AccessToken.HashOf(secret)) { Rules = token.Rules.Length > 0 ? token.Rules : null })])
            .WriteAsync(TokenFile, CancellationToken.None);
        return secrets;
    }
}
