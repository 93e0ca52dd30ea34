using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.RuleFiles;

public sealed class WorkQueueWarningTests
{
    private const string Webhook = "deliver: { url: 'https://example.com/hook' }";

    [Theory]
    [InlineData($"key: [user], {Webhook}", true)]
    [InlineData(Webhook, true)]
    [InlineData("key: [user], deliver: { attempts: 3 }", true)]
    [InlineData($"only-by-name: true, {Webhook}", false)]
    [InlineData($"match: {{ path: /mail }}, {Webhook}", false)]
    [InlineData($"instead-of: api, {Webhook}", false)]
    [InlineData($"mode: off, {Webhook}", false)]
    [InlineData("key: [user]", false)]
    [InlineData("key: [user], durability: persisted", false)]
    public void Queue_ThatDeliversWorkAndMatchesEveryRequest_GetsAWarning(string fields, bool warns)
    {
        var rules = RuleFileReader.Read(FileOf(fields));

        Assert.Equal(warns, RuleWarnings.Of(rules).Any());
        Assert.Equal(warns, StateEffects.Between([], rules).Any(effect => effect.Code == "likely-mistake"));
    }

    [Fact]
    public void Warning_OfAWorkQueue_NamesTheFix()
    {
        var warning = Assert.Single(RuleWarnings.Of(RuleFileReader.Read(FileOf(Webhook))));

        ApprovedMessages.Expect("work queue", warning.ToString());
    }

    [Theory]
    [InlineData("false", 429)]
    [InlineData("true", 200)]
    public async Task Request_BehindQueuedWork_PassesOnlyWithTheFix(string onlyByName, int status)
    {
        var fields = $"key: [user], only-by-name: {onlyByName}, deliver: {{ url: 'http://127.0.0.1/', paused: true }}";
        await using var node = await TestNode.StartAsync(FileOf(fields));

        using var queued = await node.SendAsync(HttpMethod.Post, "/v1/queues/mail/42?id=job-1", "{}");
        using var first = await node.SendAsync(HttpMethod.Post, "/v1/acquire", """{"attributes":{"user":"42"}}""");
        using var second = await node.SendAsync(HttpMethod.Post, "/v1/acquire", """{"attributes":{"user":"42"}}""");

        Assert.Equal(202, (int)queued.StatusCode);
        Assert.Equal(status, (int)second.StatusCode);
    }

    private static string FileOf(string fields) => $$"""
        version: 1
        rules:
          - { id: api, key: [user], limit: { algorithm: token-bucket, capacity: 20, refill: 10/s } }
          - { id: mail, {{fields}}, limit: { algorithm: queue, capacity: 10, drain: 1/m, max-age: 1h } }
        """;
}
