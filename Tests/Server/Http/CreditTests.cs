using System.Text.Json;

namespace Throttle.Tests.Server.Http;

public sealed class CreditTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: prepaid, key: user, limit: { algorithm: credits, max: 100, initial: 10 } }
          - { id: all, match: { job: "*" }, limit: { algorithm: credits, max: 50 } }
          - { id: other, match: { plan: "*" }, key: plan, limit: { algorithm: token-bucket, capacity: 5, refill: 1/s } }
        """;

    [Fact]
    public async Task Acquire_UsedUp_NamesNoTimeToAskAgain()
    {
        await using var node = await TestNode.StartAsync(Rules);

        using var allowed = await node.PostAsync("/v1/acquire", """{"attributes":{"user":"42"},"cost":10}""");
        using var refused = await node.PostAsync("/v1/acquire", """{"attributes":{"user":"42"}}""");

        var answer = await JsonAsync(allowed, 200);
        Assert.Equal((100, 0, JsonValueKind.Null), (answer.GetProperty("limit").GetInt64(), answer.GetProperty("remaining").GetInt64(), answer.GetProperty("resetAfter").ValueKind));
        answer = await JsonAsync(refused, 429);
        Assert.Equal((true, 0, 0), (answer.GetProperty("neverFits").GetBoolean(), answer.GetProperty("retryAfter").GetInt64(), answer.GetProperty("remaining").GetInt64()));
        Assert.Null(refused.Headers.RetryAfter);
        Assert.Equal("\"prepaid\";r=0", refused.Headers.GetValues("RateLimit").Single());
        Assert.Equal("\"prepaid\";q=100", refused.Headers.GetValues("RateLimit-Policy").Single());
    }

    [Theory]
    [InlineData("/v1/buckets/prepaid/42/credit", "prepaid", "42", 10)]
    [InlineData("/v1/buckets/prepaid/a%2Fb%20c/credit", "prepaid", "a/b c", 10)]
    [InlineData("/v1/buckets/prepaid/credit/credit", "prepaid", "credit", 10)]
    [InlineData("/v1/buckets/prepaid/credit?key=..", "prepaid", "..", 10)]
    [InlineData("/v1/buckets/all/credit", "all", "", 0)]
    public async Task Credit_Repeated_IsAddedOnceForItsId(string path, string rule, string key, long before)
    {
        await using var node = await TestNode.StartAsync(Rules);

        using var first = await node.PostAsync(path, """{"permits":5,"id":"order-1"}""");
        using var again = await node.PostAsync(path, """{"permits":5,"id":"order-1"}""");
        using var unnamed = await node.PostAsync(path, """{"permits":1}""");

        var answer = await JsonAsync(first, 200);
        Assert.Equal(
            (rule, key, "order-1", true, before + 5),
            (answer.GetProperty("rule").GetString(), answer.GetProperty("key").GetString(), answer.GetProperty("id").GetString(), answer.GetProperty("credited").GetBoolean(), answer.GetProperty("remaining").GetInt64()));
        answer = await JsonAsync(again, 200);
        Assert.Equal((false, before + 5), (answer.GetProperty("credited").GetBoolean(), answer.GetProperty("remaining").GetInt64()));
        answer = await JsonAsync(unnamed, 200);
        Assert.Equal((true, before + 6), (answer.GetProperty("credited").GetBoolean(), answer.GetProperty("remaining").GetInt64()));
    }

    [Theory]
    [InlineData("""/v1/buckets/prepaid/42/credit {"permits":91}""", 409, "too-much")]
    [InlineData("""/v1/buckets/other/42/credit {"permits":1}""", 409, "not-credits")]
    [InlineData("""/v1/buckets/other/42/credit {"permits":1,"plan":"default"}""", 409, "not-credits")]
    [InlineData("""/v1/buckets/nobody/42/credit {"permits":1}""", 404, "no-such-rule")]
    [InlineData("""/v1/buckets/prepaid/42/credit {"permits":0}""", 400, "invalid-field")]
    [InlineData("""/v1/buckets/prepaid/42/credit {"permits":1.5}""", 400, "invalid-field")]
    [InlineData("""/v1/buckets/prepaid/42/credit {"permits":1,"id":""}""", 400, "invalid-field")]
    [InlineData("""/v1/buckets/prepaid/42/credit {"id":"a"}""", 400, "missing-field")]
    public async Task Credit_ThatCannotBe_SaysWhyAndChangesNothing(string request, int status, string code)
    {
        await using var node = await TestNode.StartAsync(Rules);

        var parts = request.Split(' ', 2);
        using var refused = await node.PostAsync(parts[0], parts[1]);

        var problem = await TestNode.ProblemAsync(refused, status);
        Assert.Equal(code, problem.GetProperty("code").GetString());
        ApprovedMessages.Expect(request, problem.GetProperty("detail").GetString());
        using var bucket = await node.SendAsync(HttpMethod.Get, "/v1/buckets/prepaid/42");
        Assert.Equal(10, (await JsonAsync(bucket, 200)).GetProperty("remaining").GetInt64());
    }

    [Fact]
    public async Task Credit_WithTokenSet_NeedsItAndIsRefusedToOtherSites()
    {
        const string Path = "/v1/buckets/prepaid/42/credit";
        const string Body = """{"permits":5}""";
        await using var node = await TestNode.StartAsync(Rules, o => o.Options.AdminToken = "s3cret-token");

        using var missing = await node.PostAsync(Path, Body);
        using var otherSite = await node.SendAsync(
            HttpMethod.Post, Path, Body, "application/json", ("Authorization", "Bearer s3cret-token"), ("Origin", "https://elsewhere.example"));
        using var done = await node.SendAsync(HttpMethod.Post, Path, Body, "application/json", ("Authorization", "Bearer s3cret-token"));

        await TestNode.ProblemAsync(missing, 401);
        await TestNode.ProblemAsync(otherSite, 403);
        Assert.Equal(15, (await JsonAsync(done, 200)).GetProperty("remaining").GetInt64());
    }

    private static async Task<JsonElement> JsonAsync(HttpResponseMessage response, int status)
    {
        var body = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, body);
        return JsonDocument.Parse(body).RootElement;
    }
}
