using System.Text.Json;

namespace Throttle.Tests.Server.Http;

public sealed class HoldTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: requests, key: user, limit: { algorithm: token-bucket, capacity: 10, refill: 10/h } }
          - { id: tokens, match: { tokens: "*" }, key: user, cost: tokens, limit: { algorithm: token-bucket, capacity: 1000, refill: 1000/h, debt: 100 } }
        """;

    [Theory]
    [InlineData("""{"cost":2}""", 2, null)]
    [InlineData("""{"attributes":{"tokens":"120"}}""", 1, 120L)]
    public async Task Settle_OnceAndAgain_GivesTheFirstAnswer(string actual, long requests, long? tokens)
    {
        await using var node = await TestNode.StartAsync(Rules);
        using var held = await node.PostAsync("/v1/holds", tokens is null ? """{"attributes":{"user":"1"},"cost":5}""" : """{"attributes":{"user":"1","tokens":"500"}}""");
        var hold = (await JsonAsync(held, 200)).GetProperty("hold").GetString();

        using var settled = await node.PostAsync($"/v1/holds/{hold}/settle", actual);
        using var again = await node.SendAsync(HttpMethod.Delete, $"/v1/holds/{hold}");

        var rules = (await JsonAsync(settled, 200)).GetProperty("rules").EnumerateArray().ToArray();
        Assert.Equal(new[] { requests, tokens }.OfType<long>(), rules.Select(rule => rule.GetProperty("charged").GetInt64()));
        Assert.Equal(10 - requests, rules[0].GetProperty("remaining").GetInt64());
        Assert.Equal((await JsonAsync(settled, 200)).ToString(), (await JsonAsync(again, 200)).ToString());
    }

    [Theory]
    [InlineData("""{"attributes":{"user":"1"},"cost":3,"id":"order-1"}""", null)]
    [InlineData("""{"attributes":{"user":"1"},"cost":3}""", "order-1")]
    public async Task Acquire_WithAnIdSentAgain_TakesNothingMore(string body, string? header)
    {
        await using var node = await TestNode.StartAsync(Rules);

        for (var time = 0; time < 2; time++)
        {
            using var answer = await SendAsync(node, body, header);
            Assert.Equal(7, (await JsonAsync(answer, 200)).GetProperty("remaining").GetInt64());
        }

        using var other = await SendAsync(node, body.Replace("3", "4"), header);
        var problem = await TestNode.ProblemAsync(other, header is null ? 400 : 422);
        ApprovedMessages.Expect("another request with the same id", problem.GetProperty("detail").GetString());
    }

    [Theory]
    [InlineData("""POST /v1/holds {"attributes":{"user":"1"},"ttl":"2h"}""", 400)]
    [InlineData("""POST /v1/holds {"attributes":{"user":"1"},"cost":0}""", 400)]
    [InlineData("""POST /v1/holds {"attributes":{"user":"1"},"onExpiry":"forget"}""", 400)]
    [InlineData("""POST /v1/holds {"attributes":{"user":"1"},"id":""}""", 400)]
    [InlineData("""POST /v1/holds/abc/settle {"cost":1}""", 400)]
    [InlineData("""POST /v1/holds/cmVxdWVzdHM6MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY6MQ/settle {"cost":1}""", 404)]
    [InlineData("""DELETE /v1/holds/cmVxdWVzdHM6MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY6MQ """, 404)]
    public async Task Hold_ThatCannotBe_SaysWhy(string request, int status)
    {
        await using var node = await TestNode.StartAsync(Rules);

        var parts = request.Split(' ', 3);
        using var refused = parts[0] == "POST" ? await node.PostAsync(parts[1], parts[2]) : await node.SendAsync(HttpMethod.Delete, parts[1]);

        ApprovedMessages.Expect(request, (await TestNode.ProblemAsync(refused, status)).GetProperty("detail").GetString());
    }

    private static Task<HttpResponseMessage> SendAsync(TestNode node, string body, string? id) =>
        node.SendAsync(HttpMethod.Post, "/v1/acquire", body, headers: id is null ? [] : [("Idempotency-Key", id)]);

    private static async Task<JsonElement> JsonAsync(HttpResponseMessage answer, int status)
    {
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True((int)answer.StatusCode == status, $"{answer.StatusCode}: {text}");
        return JsonDocument.Parse(text).RootElement;
    }
}
