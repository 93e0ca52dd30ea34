using System.Text.Json;

namespace Throttle.Tests.Server.Http;

public sealed class SearchTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: api, key: [user|trim|lower], limit: { algorithm: token-bucket, capacity: 10, refill: 10/s } }
          - { id: pairs, key: [path, ip/24], limit: { algorithm: fixed-window, limit: 5, calendar: month } }
          - { id: prepaid, key: [payer], cost: tokens, limit: { algorithm: credits, max: 100, initial: 20, debt: 50 } }
        """;

    [Fact]
    public async Task Search_FullBuckets_AreKnownByTheirDecisionsOrOverrides()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync("""{"attributes":{"user":"healthy"}}""");
        await node.AskAsync("""{"attributes":{"user":"greedy"},"cost":11}""");
        foreach (var key in new[] { "vip", "bot-*" })
        {
            using var set = await node.SendAsync(HttpMethod.Put, $"/v1/overrides/api/{key}", """{"limit":{"algorithm":"block"}}""");
        }

        await node.AdvanceAsync("5s");

        Assert.Equal("True: api healthy", await FindAsync(node, " Healthy"));
        Assert.Equal("True: api greedy", await FindAsync(node, "greedy"));
        Assert.Equal("True: api vip", await FindAsync(node, "VIP"));
        Assert.Equal("False: api bot-1", await FindAsync(node, "bot-1"));
        Assert.Equal("False: ", await FindAsync(node, "health"));
        using var missing = await node.Client.GetAsync("/v1/search");
        await TestNode.ProblemAsync(missing, 400);
    }

    [Theory]
    [InlineData(200, "[]")]
    [InlineData(201, "[\"pairs\"]")]
    public async Task Search_ForOnePart_ScansAllPagesAndAdmitsACut(int own, string incomplete)
    {
        await using var node = await TestNode.StartAsync(Rules);
        for (var i = 0; i < 2_500; i++)
        {
            await node.Node.Throttle.AcquireAsync(new([("path", $"/{i}"), ("ip", i < own ? "192.0.2.1" : "198.51.100.1")]));
        }

        await node.AdvanceAsync("11m");
        var found = JsonElement.Parse(await node.Client.GetStringAsync("/v1/search?key=192.0.2.99"));

        Assert.Equal((200, incomplete), (found.GetProperty("keys").GetArrayLength(), found.GetProperty("incomplete").GetRawText()));
        Assert.Equal("True: pairs /7|192.0.2.0/24", await FindAsync(node, "/7|192.0.2.5"));
    }

    [Fact]
    public async Task Debt_UnderACostFromAttributes_IsANegativeBalanceEverywhere()
    {
        await using var node = await TestNode.StartAsync(Rules);
        await node.AskAsync("""{"permits":30}""", "/v1/buckets/prepaid/acme/debit");

        foreach (var path in new[] { "buckets/prepaid/acme", "buckets/prepaid", "explain?rule=prepaid&key=acme", "search?key=acme" })
        {
            Assert.Contains("\"balance\":-10", await node.Client.GetStringAsync($"/v1/{path}"), StringComparison.Ordinal);
        }
    }

    private static async Task<string> FindAsync(TestNode node, string key)
    {
        var found = JsonElement.Parse(await node.Client.GetStringAsync($"/v1/search?key={Uri.EscapeDataString(key)}"));
        return $"{found.GetProperty("known")}: {string.Join(", ", found.GetProperty("keys").EnumerateArray().Select(own => $"{own.GetProperty("rule")} {own.GetProperty("key")}"))}";
    }
}
