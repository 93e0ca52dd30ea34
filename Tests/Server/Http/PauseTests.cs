namespace Throttle.Tests.Server.Http;

public sealed class PauseTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: calls, key: [host], limit: { algorithm: token-bucket, capacity: 10, refill: 2/s } }
        """;

    [Theory]
    [InlineData("""{"attributes":{"host":"a"},"duration":5}""")]
    [InlineData("""{"rule":"calls","key":"a","duration":"5s"}""")]
    public async Task Pause_ByAttributesOrKey_RefusesAndDelaysUntilItsEnd(string body)
    {
        await using var node = await TestNode.StartAsync(Rules);

        var paused = await node.AskAsync(body, "/v1/pause");

        Assert.Equal((200, """{"paused":true,"retryAfter":5,"rules":[{"rule":"calls","key":"a","retryAfter":5}]}"""), paused);
        Assert.Equal(429, (await node.AskAsync("""{"attributes":{"host":"a"}}""")).Item1);
        Assert.Equal((200, """{"outcome":"expired","wait":0}"""), await node.AskAsync("""{"attributes":{"host":"a"},"at":1767225600}""", "/v1/start"));
        var clock = node.Node.VirtualClock!;
        var timers = clock.TimerCount;
        var waiting = node.AskAsync("""{"attributes":{"host":"a"},"wait":9}""");
        await Eventually.IsTrueAsync(() => clock.TimerCount > timers, "the request waits for the end of the pause");
        await node.AdvanceAsync("5s");
        Assert.Equal(200, (await waiting).Status);
        Assert.Contains("\"delay\":0,", (await waiting).Item2, StringComparison.Ordinal);
        Assert.Contains("\"delay\":0.5,", (await node.AskAsync("""{"attributes":{"host":"a"},"wait":9}""")).Item2, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pause_WithoutABucket_SaysSo()
    {
        await using var node = await TestNode.StartAsync(Rules);

        Assert.Equal((200, """{"paused":false,"retryAfter":0,"rules":[]}"""), await node.AskAsync("""{"attributes":{},"duration":5}""", "/v1/pause"));
    }

    [Theory]
    [InlineData("""{"attributes":{"host":"a"}}""", "duration is missing")]
    [InlineData("""{"attributes":{"host":"a"},"duration":-1}""", "duration is -1")]
    [InlineData("""{"duration":5}""", "attributes is missing")]
    [InlineData("""{"rule":"calls","duration":5}""", "attributes is missing")]
    [InlineData("""{"key":"a","duration":5}""", "key needs rule")]
    [InlineData("""{"rule":"cals","key":"a","duration":5}""", "cals")]
    public async Task Pause_BadBody_NamesTheField(string body, string detail)
    {
        await using var node = await TestNode.StartAsync(Rules);

        var (status, answer) = await node.AskAsync(body, "/v1/pause");

        Assert.InRange(status, 400, 404);
        Assert.Contains(detail, answer, StringComparison.Ordinal);
    }
}
