using System.Text.Json;

namespace Throttle.Tests.Server.Http;

public sealed class BucketTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: keyed, key: name, match: { kind: keyed }, limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: pair, key: [a, b], match: { kind: pair }, limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: all, match: { kind: all }, limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
        """;

    [Theory]
    [InlineData("42", "42")]
    [InlineData("a/b", "a/b")]
    [InlineData("a/b", "a%2Fb")]
    [InlineData("a%2Fb", "a%252Fb")]
    [InlineData("a b", "a%20b")]
    [InlineData("a+b", "a+b")]
    [InlineData("ü€😀", "%C3%BC%E2%82%AC%F0%9F%98%80")]
    [InlineData("?x=1#y", "%3Fx=1%23y")]
    [InlineData("/lead", "/lead")]
    [InlineData("trail/", "trail/")]
    [InlineData("100%", "100%25")]
    public async Task Bucket_KeyInPath_IsDecodedOnce(string key, string path)
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync(JsonSerializer.Serialize(new { attributes = new { kind = "keyed", name = key }, cost = 7 }));

        using var shown = await node.Client.GetAsync("/v1/buckets/keyed/" + path);

        Assert.Equal(200, (int)shown.StatusCode);
        using var bucket = JsonDocument.Parse(await shown.Content.ReadAsStringAsync());
        Assert.Equal(key, bucket.RootElement.GetProperty("key").GetString());
        Assert.Equal(13, bucket.RootElement.GetProperty("remaining").GetInt64());

        using var reset = await node.SendAsync(HttpMethod.Delete, "/v1/buckets/keyed/" + path);
        Assert.Equal("""{"reset":true}""", await reset.Content.ReadAsStringAsync());
        using var again = await node.Client.GetAsync("/v1/buckets/keyed/" + path);
        Assert.Contains("\"remaining\":20,", await again.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var twice = await node.SendAsync(HttpMethod.Delete, "/v1/buckets/keyed/" + path);
        Assert.Equal("""{"reset":false}""", await twice.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Bucket_OfSeveralAttributes_IsFoundByTheAnsweredKey()
    {
        await using var node = await TestNode.StartAsync(Rules);
        var (_, body) = await node.AskAsync("""{"attributes":{"kind":"pair","a":"x|y","b":"z\\"}}""");
        using var answer = JsonDocument.Parse(body);
        var key = answer.RootElement.GetProperty("key").GetString()!;
        Assert.Equal("""x\|y|z\\""", key);
        using var shown = await node.Client.GetAsync("/v1/buckets/pair/" + Uri.EscapeDataString(key));
        Assert.Contains("\"remaining\":19,", await shown.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/buckets/all")]
    [InlineData("/v1/buckets/all/")]
    public async Task Bucket_OfRuleWithoutKey_HasNoKey(string path)
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync("""{"attributes":{"kind":"all"},"cost":20}""");
        using var shown = await node.Client.GetAsync(path);
        Assert.Equal(
            """{"rule":"all","key":"","mode":"enforce","algorithm":"token-bucket","limit":20,"remaining":0,"resetAfter":2,"used":20}""",
            await shown.Content.ReadAsStringAsync());
        using var reset = await node.SendAsync(HttpMethod.Delete, path);
        Assert.Equal("""{"reset":true}""", await reset.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("/x?key=x")]
    [InlineData("?key=x&key=y")]
    [InlineData("/?key=&key=")]
    public async Task Bucket_KeyGivenTwice_IsRefusedAndNothingReset(string rest)
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync("""{"attributes":{"kind":"keyed","name":""},"cost":7}""");

        using var reset = await node.SendAsync(HttpMethod.Delete, "/v1/buckets/keyed" + rest);

        var problem = await TestNode.ProblemAsync(reset, 400);
        Assert.Equal("repeated-field", problem.GetProperty("code").GetString());
        using var shown = await node.Client.GetAsync("/v1/buckets/keyed?key=");
        Assert.Contains("\"remaining\":13,", await shown.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("..", "?key=..")]
    [InlineData(".", "?key=.")]
    [InlineData("a/../b", "?key=a%2F..%2Fb")]
    [InlineData("a/../b", "/a%2F..%2Fb")]
    public async Task Bucket_KeyThatPathsEatUp_IsFoundByQuery(string key, string rest)
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync(JsonSerializer.Serialize(new { attributes = new { kind = "keyed", name = key }, cost = 7 }));
        using var shown = await node.Client.GetAsync("/v1/buckets/keyed" + rest);
        Assert.Contains("\"remaining\":13,", await shown.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        using var twice = await node.Client.GetAsync("/v1/buckets/keyed/x?key=y");
        await TestNode.ProblemAsync(twice, 400);
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("DELETE")]
    public async Task Bucket_UnknownRule_Is404(string method)
    {
        await using var node = await TestNode.StartAsync(Rules);
        using var response = await node.SendAsync(new HttpMethod(method), "/v1/buckets/none/42");
        var problem = await TestNode.ProblemAsync(response, 404);
        Assert.Equal("no-such-rule", problem.GetProperty("code").GetString());
        ApprovedMessages.Expect("no-such-rule", problem.GetProperty("detail").GetString());
    }

    [Fact]
    public async Task Bucket_KeyTooLong_Is400()
    {
        await using var node = await TestNode.StartAsync(Rules);
        using var response = await node.Client.GetAsync("/v1/buckets/keyed/" + new string('x', 1025));
        var problem = await TestNode.ProblemAsync(response, 400);
        ApprovedMessages.Expect("key too long", problem.GetProperty("detail").GetString());
    }

    [Fact]
    public async Task List_OfManyKeys_IsReadInPagesAndHasEachLiveOneOnce()
    {
        const int Keys = 250;
        await using var node = await TestNode.StartAsync(Rules);
        for (var i = 0; i < Keys; i++)
        {
            await node.AskAsync($$"""{"attributes":{"kind":"keyed","name":"k{{i}}"},"cost":{{(i % 20) + 1}}}""");
        }

        // Looked at and not used: it is not live.
        await node.AskAsync("""{"attributes":{"kind":"keyed","name":"idle"},"cost":0}""");
        var remaining = new Dictionary<string, long>(StringComparer.Ordinal);
        var path = "/v1/buckets/keyed?limit=7";
        for (var pages = 0; path.Length > 0; pages++)
        {
            Assert.InRange(pages, 0, 1000);
            using var page = JsonDocument.Parse(await node.Client.GetStringAsync(path));
            var buckets = page.RootElement.GetProperty("buckets").EnumerateArray().ToList();
            Assert.InRange(buckets.Count, 0, 7);
            buckets.ForEach(bucket => remaining.Add(bucket.GetProperty("key").GetString()!, bucket.GetProperty("remaining").GetInt64()));
            path = page.RootElement.GetProperty("next").GetString() is { } next ? $"/v1/buckets/keyed?limit=7&after={next}" : "";
        }

        Assert.Equal(Enumerable.Range(0, Keys).ToDictionary(i => $"k{i}", i => 20L - (i % 20) - 1), remaining);
    }

    [Fact]
    public async Task List_WithTokenSet_NeedsIt()
    {
        await using var node = await TestNode.StartAsync(Rules, o => o.Options.AdminToken = "s3cret-token");
        using var refused = await node.Client.GetAsync("/v1/buckets/keyed");
        await TestNode.ProblemAsync(refused, 401);
        using var one = await node.Client.GetAsync("/v1/buckets/keyed?key=");
        await TestNode.ProblemAsync(one, 401);
        using var list = await node.SendAsync(HttpMethod.Get, "/v1/buckets/keyed", null, "application/json", ("Authorization", "Bearer s3cret-token"));
        Assert.Equal("""{"rule":"keyed","buckets":[],"next":null}""", await list.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("limit=0", "limit")]
    [InlineData("limit=1001", "limit")]
    [InlineData("limit=x", "limit")]
    [InlineData("limit=", "limit")]
    [InlineData("after=-1", "after")]
    [InlineData("after=9223372036854775808", "after")]
    [InlineData("limit=1&limit=2", "limit")]
    [InlineData("lmit=1", "lmit")]
    public async Task List_FaultyQuery_IsNamed(string query, string field)
    {
        await using var node = await TestNode.StartAsync(Rules);
        using var response = await node.Client.GetAsync("/v1/buckets/keyed?" + query);
        Assert.Equal(field, (await TestNode.ProblemAsync(response, 400)).GetProperty("field").GetString());
    }

    [Fact]
    public async Task List_StartBeyondTheEnd_IsEmpty()
    {
        await using var node = await TestNode.StartAsync(Rules);
        Assert.Equal("""{"rule":"keyed","buckets":[],"next":null}""", await node.Client.GetStringAsync($"/v1/buckets/keyed?after={long.MaxValue}"));
    }
}
