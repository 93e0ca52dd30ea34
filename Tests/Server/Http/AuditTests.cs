using System.Text.Json;

namespace Throttle.Tests.Server.Http;

/// <summary>The record of what administrators change.</summary>
public sealed class AuditTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: per-client, key: [user], limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: prepaid, match: { kind: paid }, key: [user], limit: { algorithm: credits, max: 1000, initial: 100 } }
          - { id: level, match: { kind: level }, limit: { algorithm: leaky-bucket, capacity: 10, leak: 1/s, adaptive: { settable: true } } }
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Audit_AfterEachKindOfChange_HasWhoWhatAndValues()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync("""{"attributes":{"user":"42"},"cost":5}""");

        await ChangeAsync(node, HttpMethod.Post, "/v1/return", """{"attributes":{"user":"42"},"cost":2}""");
        await ChangeAsync(node, HttpMethod.Delete, "/v1/buckets/per-client/42");
        await ChangeAsync(node, HttpMethod.Post, "/v1/buckets/prepaid/a%2Fb/credit", """{"permits":5,"id":"x"}""");
        await ChangeAsync(node, HttpMethod.Post, "/v1/buckets/prepaid/a%2Fb/credit", """{"permits":5,"id":"x"}""");
        await ChangeAsync(node, HttpMethod.Put, "/v1/buckets/level", """{"factor":2.5}""");
        await ChangeAsync(node, HttpMethod.Delete, "/v1/rules/level?comment=unused");

        Assert.Equal(
            [
                "local edit-rules level 1 2 unused",
                "local set-factor level/ 1 2.5 ",
                "local credit prepaid/a/b 100 105 ",
                "local reset per-client/42 17 20 ",
                "local return per-client/42 15 17 ",
            ],
            await ListAsync(node));
        using var page = JsonDocument.Parse(await node.Client.GetStringAsync("/v1/audit?limit=2"));
        var next = page.RootElement.GetProperty("next").GetInt64();
        Assert.Equal("local credit prepaid/a/b 100 105 ", (await ListAsync(node, $"?before={next}"))[0]);
    }

    [Fact]
    public async Task Audit_OfChangesWithAReason_ListsAllOfThem()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync("""{"attributes":{"user":"42"},"cost":20}""");
        for (var i = 0; i < 21; i++)
        {
            await ChangeAsync(node, HttpMethod.Post, "/v1/return", """{"rule":"per-client","key":"42","cost":0}""");
        }

        await ChangeAsync(node, HttpMethod.Post, "/v1/return", """{"rule":"per-client","key":"42","cost":5,"reason":"our fault"}""");
        await ChangeAsync(node, HttpMethod.Delete, "/v1/buckets/per-client/42?reason=a%20new%20start");

        Assert.Equal(["local reset per-client/42 5 20 a new start", "local return per-client/42 0 5 our fault"], (await ListAsync(node))[..2]);
    }

    [Fact]
    public async Task Audit_OfLeasesAndRefusedChanges_HasNothing()
    {
        await using var node = await TestNode.StartAsync("""
            version: 1
            rules: [{ id: work, key: [user], limit: { algorithm: concurrency, limit: 2, lease: 1m } }]
            """);
        var (_, answer) = await node.AskAsync("""{"attributes":{"user":"42"}}""");
        var lease = JsonDocument.Parse(answer).RootElement.GetProperty("lease").GetString();

        await ChangeAsync(node, HttpMethod.Post, "/v1/return", $$"""{"lease":"{{lease}}"}""");
        using var missing = await node.SendAsync(HttpMethod.Delete, "/v1/buckets/none/42");
        using var faulty = await node.SendAsync(HttpMethod.Put, "/v1/rules/x", "{}");

        Assert.Equal((404, 400), ((int)missing.StatusCode, (int)faulty.StatusCode));
        Assert.Empty(await ListAsync(node));
    }

    [Fact]
    public async Task Audit_OfManyReturnedPermits_SaysHowManyAreNotListed()
    {
        await using var node = await TestNode.StartAsync(Rules);
        for (var i = 0; i < 25; i++)
        {
            await ChangeAsync(node, HttpMethod.Post, "/v1/return", """{"attributes":{"user":"42"}}""");
        }

        Assert.Equal(20, (await ListAsync(node)).Length);
        await node.AdvanceAsync("10m");
        await ChangeAsync(node, HttpMethod.Post, "/v1/return", """{"attributes":{"user":"42"}}""");

        Assert.Equal("local return per-client/42 20 20 5 earlier calls are not listed", (await ListAsync(node))[0]);
    }

    [Fact]
    public async Task Audit_AfterARestart_IsStillThere()
    {
        var path = _folder.Write("rules.yaml", Rules);
        await using (var node = await TestNode.StartAsync(configure: server => server.Options.Rules = path))
        {
            await ChangeAsync(node, HttpMethod.Delete, "/v1/buckets/per-client/42");
        }

        await File.AppendAllTextAsync($"{path}.audit", "{\"at\":");
        await using var again = await TestNode.StartAsync(configure: server => server.Options.Rules = path);
        await ChangeAsync(again, HttpMethod.Delete, "/v1/buckets/per-client/43");

        Assert.Equal(["local reset per-client/43 20 20 ", "local reset per-client/42 20 20 "], await ListAsync(again));
    }

    [Fact]
    public async Task Audit_OfACreditWithTheSameIdAfterARestartThatLostIt_HasBoth()
    {
        var path = _folder.Write("rules.yaml", Rules);
        for (var count = 1; count <= 2; count++)
        {
            await using var node = await TestNode.StartAsync(configure: server => server.Options.Rules = path);
            await ChangeAsync(node, HttpMethod.Post, "/v1/buckets/prepaid/42/credit", """{"permits":5,"id":"x"}""");
            Assert.Equal(count, (await ListAsync(node)).Length);
        }
    }

    private static async Task<string[]> ListAsync(TestNode node, string query = "")
    {
        using var page = JsonDocument.Parse(await node.Client.GetStringAsync($"/v1/audit{query}"));
        return [.. page.RootElement.GetProperty("entries").EnumerateArray().Select(entry =>
            $"{Text(entry, "author")} {Text(entry, "action")} {Text(entry, "rule")}{(entry.TryGetProperty("key", out var key) ? $"/{key}" : "")} {Text(entry, "before")} {Text(entry, "after")} {Text(entry, "comment")}")];
    }

    private static string Text(JsonElement entry, string name) => entry.TryGetProperty(name, out var value) ? value.GetString()! : "";

    private static async Task ChangeAsync(TestNode node, HttpMethod method, string path, string? body = null)
    {
        using var response = await node.SendAsync(method, path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
