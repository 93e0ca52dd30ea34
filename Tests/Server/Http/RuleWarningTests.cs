using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Throttle.Tests.Server.Http;

public sealed class RuleWarningTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: a, match: { path: ['/orders/:id', '/users/{id}'] }, key: [host], limit: { algorithm: gcra, rate: 1/s, burst: 1 } }
        """;

    [Fact]
    public async Task DeadPatterns_AtTheStartAndInEdits_AreAnsweredAndLoggedOnce()
    {
        const string rule = """{"match":{"path":"café"},"limit":{"algorithm":"block"}}""";
        using var log = new LoggedWarnings();
        await using var node = await TestNode.StartAsync(Rules, addServices: services => services.AddSingleton<ILoggerProvider>(log));

        var preview = await node.AskAsync(rule, "/v1/rules/b/diff");
        using var one = await node.SendAsync(HttpMethod.Put, "/v1/rules/b", rule);
        using var all = await node.SendAsync(HttpMethod.Put, "/v1/rules", await node.Client.GetStringAsync("/v1/rules"));

        Assert.Contains("likely-mistake", preview.Body, StringComparison.Ordinal);
        Assert.EndsWith("write '/caf%C3%A9'.", Assert.Single(one.Headers.GetValues("Rule-Warning")), StringComparison.Ordinal);
        Assert.Contains("/orders/{id}", await all.EnsureSuccessStatusCode().Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(["/orders/:id", "/users/{id}"], node.Node.Rules.Current.Rules[0].Match[0].Patterns);
        Assert.Single(log.Lines, line => line.Contains("write '/orders/{id}'", StringComparison.Ordinal));
        Assert.Single(log.Lines, line => line.Contains("write '/café'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("paths", "0F8FAD5B-D9CB-469F-A165-70867728950E", true)]
    [InlineData("paths", "0f8fad5b-d9cb-469f-a165-70867728950e", false)]
    [InlineData("paths", "0f8fad5bd9cb469fa16570867728950e", false)]
    [InlineData("paths", "ACME", false)]
    [InlineData("lowered", "0F8FAD5B-D9CB-469F-A165-70867728950E", false)]
    [InlineData("own", "0F8FAD5B-D9CB-469F-A165-70867728950E", false)]
    public async Task Guid_WithCapitalsForANameInBraces_IsNamedInEachAnswer(string rule, string key, bool isNamed)
    {
        await using var node = await TestNode.StartAsync("""
            version: 1
            rules:
              - { id: paths, match: { path: '/c/{id}' }, key: [id], limit: { algorithm: credits, max: 9 } }
              - { id: lowered, match: { path: '/c/{id}' }, key: [id|lower], limit: { algorithm: credits, max: 9 } }
              - { id: own, key: [id], limit: { algorithm: credits, max: 9 } }
            """);

        var credit = await node.AskAsync("""{"permits":1}""", $"/v1/buckets/{rule}/{key}/credit");
        using var block = await node.SendAsync(HttpMethod.Put, $"/v1/overrides/{rule}/{key}", """{"limit":{"algorithm":"block"}}""");
        var blocked = await block.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        var explained = await node.Client.GetStringAsync($"/v1/explain?rule={rule}&key={key}");

        Assert.Contains("\"balance\":1", credit.Body, StringComparison.Ordinal);
        Assert.All([credit.Body, blocked, explained], body => Assert.Equal(isNamed, body.Contains("lower case", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Guid_WithoutDashesWhileRequestsUseThem_IsNamed()
    {
        const string used = "0f8fad5b-d9cb-469f-a165-70867728950e";
        const string named = "0f8fad5bd9cb469fa16570867728950e";
        await using var node = await TestNode.StartAsync("""
            version: 1
            rules:
              - { id: paths, match: { path: '/c/{id}' }, key: [id], limit: { algorithm: credits, max: 9 } }
            """);
        await node.AskAsync("""{"permits":1}""", $"/v1/buckets/paths/{used}/credit");

        var credit = await node.AskAsync("""{"permits":1}""", $"/v1/buckets/paths/{named}/credit");
        using var block = await node.SendAsync(HttpMethod.Put, $"/v1/overrides/paths/{named}", """{"limit":{"algorithm":"block"}}""");
        var blocked = await block.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        var explained = await node.Client.GetStringAsync($"/v1/explain?rule=paths&key={named}");

        Assert.DoesNotContain("credited", credit.Body, StringComparison.Ordinal);
        Assert.All([credit.Body, blocked, explained], body => Assert.Contains(used, body, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Override_ForAKeyThatNoRequestHas_IsSetWithAWarningThatCanBeSentBack()
    {
        await using var node = await TestNode.StartAsync(Rules);

        using var set = await node.SendAsync(HttpMethod.Put, "/v1/overrides/a/Example.com", """{"limit":{"algorithm":"block"}}""");
        var body = await set.Content.ReadAsStringAsync();
        using var again = await node.SendAsync(HttpMethod.Put, "/v1/overrides/a/example.com", body);

        Assert.Contains("example.com", body, StringComparison.Ordinal);
        Assert.DoesNotContain("warning", await again.EnsureSuccessStatusCode().Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
