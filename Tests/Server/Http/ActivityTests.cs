using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Throttle.Tests.Server.Http;

public sealed class ActivityTests
{
    private const string Rules = """
        version: 1
        rules: [{ id: per-client, key: [user], limit: { algorithm: token-bucket, capacity: 2, refill: 1/h } }]
        """;

    [Fact]
    public async Task Series_AfterDecisions_HasOneNumberForEachSecond()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "42", 3);
        await node.AdvanceAsync("1s");

        using var series = JsonDocument.Parse(await node.Client.GetStringAsync("/v1/series?span=2s"));

        Assert.Equal(
            """{"slot":1,"from":1767225599,"nodes":{"answered":1,"silent":[]},"rules":[{"rule":"per-client","allowed":[0,2],"refused":[0,1],"shadowRefused":[0,0],"errors":[0,0]}],"latency":{"allowed":{"p50":0.000000080,"p99":0.000000080},"refused":{"p50":0.000000080,"p99":0.000000080}},"requests":{"allowed":2,"refused":1}}""",
            series.RootElement.GetRawText());
        using var other = JsonDocument.Parse(await node.Client.GetStringAsync("/v1/series?rule=none&span=24h"));
        Assert.Equal((60, 0), (other.RootElement.GetProperty("slot").GetInt32(), other.RootElement.GetProperty("rules").GetArrayLength()));
    }

    [Fact]
    public async Task Top_AfterRefusals_HasTheKeysInOrder()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "a/b", 3);
        await AskAsync(node, "42", 5);

        Assert.Equal(
            """{"since":1767225600,"nodes":{"answered":1,"silent":[]},"keys":[{"rule":"per-client","key":"42","count":3,"error":0},{"rule":"per-client","key":"a/b","count":1,"error":0}]}""",
            await node.Client.GetStringAsync("/v1/top"));
        Assert.Contains("\"count\":2", await node.Client.GetStringAsync("/v1/top?outcome=allowed&count=1&rule=per-client"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Live_WhileTheClockMoves_SendsEachSecondUntilTheServerStops()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "42", 3);
        await node.AdvanceAsync("1s");
        using var response = await node.Client.GetAsync(new Uri("/v1/live", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        await using var frames = SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync().GetAsyncEnumerator();

        Assert.True(await frames.MoveNextAsync());
        Assert.Equal("frame", frames.Current.EventType);
        Assert.StartsWith(
            """{"at":1767225600,"nodes":{"answered":1,"silent":[]},"rules":[{"rule":"per-client","allowed":2,"refused":1,"shadowRefused":0,"errors":0}],"latency":{"allowed":{"p50":""",
            frames.Current.Data,
            StringComparison.Ordinal);

        // The endpoint sets its timer after it has sent the frame.
        var next = frames.MoveNextAsync().AsTask();
        await Eventually.IsTrueAsync(
            async () =>
            {
                await node.AdvanceAsync("1s");
                return next.IsCompleted;
            },
            "a second frame");
        Assert.True(await next);
        Assert.Contains("\"rules\":[]", frames.Current.Data, StringComparison.Ordinal);

        await node.Node.StopAsync();
        while (await frames.MoveNextAsync())
        {
            // Frames that were sent before the stop.
        }
    }

    [Theory]
    [InlineData("/v1/series?span=25h", "span")]
    [InlineData("/v1/series?span=0s", "span")]
    [InlineData("/v1/top?outcome=none", "outcome")]
    [InlineData("/v1/top?count=0", "count")]
    [InlineData("/v1/live?rules=x", "rules")]
    [InlineData("/v1/explain", "rule")]
    public async Task Activity_InvalidQuery_IsAProblemOfTheField(string path, string field)
    {
        await using var node = await TestNode.StartAsync(Rules);
        using var response = await node.SendAsync(HttpMethod.Get, path);
        Assert.Equal(field, (await TestNode.ProblemAsync(response, 400)).GetProperty("field").GetString());
    }

    [Theory]
    [InlineData("/v1/live")]
    [InlineData("/v1/tail")]
    public async Task Stream_WithTokenSet_NeedsIt(string path)
    {
        await using var node = await TestNode.StartAsync(Rules, server => server.Options.AdminToken = "s3cret");
        using var response = await node.SendAsync(HttpMethod.Get, path);
        await TestNode.ProblemAsync(response, 401);
    }

    [Fact]
    public async Task Tail_AfterRefusals_SendsThemAndCountsTheRest()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "42", 3);
        await AskAsync(node, "43", 103);
        await node.AdvanceAsync("1s");

        var all = await ReadAsync(node, "/v1/tail", 101);
        Assert.Equal(
            ("refusal", """{"at":1767225600,"rule":"per-client","key":"42","permits":1,"outcome":"refused","retryAfter":3600}"""), all[0]);
        Assert.Equal(("dropped", """{"at":1767225600,"count":2}"""), all[100]);
        Assert.Contains("\"key\":\"43\"", (await ReadAsync(node, "/v1/tail?key=43&rule=per-client", 1))[0].Data, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_RefusedKey_SaysWhyAndRemembersItsDecisions()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "42", 2);
        await node.AdvanceAsync("21s");
        using (var first = await ExplainAsync(node, "rule=per-client&key=42"))
        {
            ApprovedMessages.Expect("explain refused key", first.RootElement.GetProperty("explanation").GetString());
            Assert.Equal(0, first.RootElement.GetProperty("decisions").GetArrayLength());
        }

        await AskAsync(node, "42", 1);
        await AskAsync(node, "43", 1);
        using var explained = await ExplainAsync(node, "rule=per-client&key=42");
        var text = explained.RootElement.GetRawText();
        Assert.StartsWith("""{"rule":{"id":"per-client",""", text, StringComparison.Ordinal);
        Assert.EndsWith(
            ""","wouldAllow":false,"remaining":0,"limit":2,"retryAfter":3579,"fullAt":1767232800,"waiting":0,"leases":[],"override":null,"decisions":[{"at":1767225621,"outcome":"refused","permits":1,"remaining":0,"retryAfter":3579}],"watchedUntil":1767226221,"nodes":{"answered":1,"silent":[]},"used":true}""",
            text,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Explain_OverriddenKey_NamesTheOverride()
    {
        await using var node = await TestNode.StartAsync(Rules);
        using var set = await node.SendAsync(
            HttpMethod.Put, "/v1/overrides/per-client/4*", """{"limit":{"algorithm":"block","reason":"Unpaid"},"until":"2026-01-02T00:00:00Z"}""");
        Assert.Equal(200, (int)set.StatusCode);

        using var blocked = await ExplainAsync(node, "rule=per-client&key=42");
        ApprovedMessages.Expect("explain overridden key", blocked.RootElement.GetProperty("explanation").GetString());
        Assert.Equal("4*", blocked.RootElement.GetProperty("override").GetProperty("key").GetString());
        using var free = await ExplainAsync(node, "rule=per-client&key=51");
        ApprovedMessages.Expect("explain overridden key 2", free.RootElement.GetProperty("explanation").GetString());
    }

    [Fact]
    public async Task Explain_Leases_SaysWhenTheNextOneEnds()
    {
        await using var node = await TestNode.StartAsync("""
            version: 1
            rules: [{ id: work, mode: shadow, key: [user], limit: { algorithm: concurrency, limit: 2, lease: 1m } }]
            """);
        await AskAsync(node, "42", 2);
        using var explained = await ExplainAsync(node, "rule=work&key=42");
        ApprovedMessages.Expect("explain leases", explained.RootElement.GetProperty("explanation").GetString());
        Assert.Equal("""[{"permits":1,"endsAt":1767225660},{"permits":1,"endsAt":1767225660}]""", explained.RootElement.GetProperty("leases").GetRawText());
    }

    [Fact]
    public async Task Cluster_OfOneServer_IsItself()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await AskAsync(node, "42", 1);
        using var cluster = JsonDocument.Parse(await node.Client.GetStringAsync("/v1/cluster"));
        var own = Assert.Single(cluster.RootElement.GetProperty("nodes").EnumerateArray());
        Assert.Equal(("active", 1), (own.GetProperty("status").GetString(), own.GetProperty("buckets").GetInt64()));
        Assert.Equal(node.Node.Addresses[0], own.GetProperty("address").GetString());
        Assert.Equal(node.Node.Rules.Current.Version, cluster.RootElement.GetProperty("rulesVersion").GetInt64());
    }

    [Fact]
    public async Task Activity_WithoutTopKeys_DoesNotExist()
    {
        await using var node = await TestNode.StartAsync(Rules, server => server.Options.TopKeys = 0);
        using var response = await node.SendAsync(HttpMethod.Get, "/v1/top");
        Assert.Equal(404, (int)response.StatusCode);
    }

    private static async Task AskAsync(TestNode node, string user, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await node.AskAsync(JsonSerializer.Serialize(new { attributes = new { user } }));
        }
    }

    private static async Task<JsonDocument> ExplainAsync(TestNode node, string query) =>
        JsonDocument.Parse(await node.Client.GetStringAsync($"/v1/explain?{query}"));

    private static async Task<List<(string Type, string Data)>> ReadAsync(TestNode node, string path, int events)
    {
        using var response = await node.Client.GetAsync(new Uri(path, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
        var read = new List<(string Type, string Data)>();
        await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync())
        {
            read.Add((item.EventType, item.Data));
            if (read.Count == events)
            {
                break;
            }
        }

        return read;
    }
}
