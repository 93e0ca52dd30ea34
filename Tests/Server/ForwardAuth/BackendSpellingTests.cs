using Throttle.Testing.Spellings;
using Throttle.Tests.Server.Http;
using Xunit.Abstractions;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>Generated spellings through each proxy's sample. A real backend decides which of them are one request.</summary>
public sealed class BackendSpellingTests(SiteBackends backends, ITestOutputHelper output) : IClassFixture<SiteBackends>
{
    private const string NoLimit = """
        version: 1
        rules:
          - { id: unused, match: { path: /unused }, limit: { algorithm: sliding-log, limit: 5, window: 1m } }
        """;

    private const string ByAddress = """
        version: 1
        rules:
          - { id: login, match: { path: /login, method: POST }, key: [ip], limit: &five { algorithm: sliding-log, limit: 5, window: 1m } }
          - { id: report, match: { path: /report, method: GET }, key: [ip], limit: *five }
          - { id: links, match: { path: /s/* }, key: [path], limit: *five }
        """;

    private const string ByPath = """
        version: 1
        rules:
          - { id: links, match: { path: "/s/{code}" }, key: [path], limit: &five { algorithm: sliding-log, limit: 5, window: 1m } }
          - { id: login, match: { path: /login, method: POST }, key: [ip, path], limit: *five }
          - { id: report, match: { path: /report, method: GET }, key: [ip, path], limit: *five }
        """;

    [BackendFact("nginx", SiteBackends.AspNetCore)]
    public Task Spellings_ThroughNginxToAspNetCore_CountForTheirHandlerOnly() => ExpectNoFaultAsync("nginx", SiteBackends.AspNetCore);

    [BackendFact("nginx", SiteBackends.Express)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughNginxToExpress_CountForTheirHandlerOnly() => ExpectNoFaultAsync("nginx", SiteBackends.Express);

    [BackendFact("nginx", SiteBackends.Tomcat)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughNginxToTomcat_CountForTheirHandlerOnly() => ExpectNoFaultAsync("nginx", SiteBackends.Tomcat);

    [BackendFact("caddy", SiteBackends.AspNetCore)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughCaddyToAspNetCore_CountForTheirHandlerOnly() => ExpectNoFaultAsync("caddy", SiteBackends.AspNetCore);

    [BackendFact("caddy", SiteBackends.Express)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughCaddyToExpress_CountForTheirHandlerOnly() => ExpectNoFaultAsync("caddy", SiteBackends.Express);

    [BackendFact("caddy", SiteBackends.Tomcat)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughCaddyToTomcat_CountForTheirHandlerOnly() => ExpectNoFaultAsync("caddy", SiteBackends.Tomcat);

    [BackendFact("traefik", SiteBackends.AspNetCore)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughTraefikToAspNetCore_CountForTheirHandlerOnly() => ExpectNoFaultAsync("traefik", SiteBackends.AspNetCore);

    [BackendFact("traefik", SiteBackends.Express)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughTraefikToExpress_CountForTheirHandlerOnly() => ExpectNoFaultAsync("traefik", SiteBackends.Express);

    [BackendFact("traefik", SiteBackends.Tomcat)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_ThroughTraefikToTomcat_CountForTheirHandlerOnly() => ExpectNoFaultAsync("traefik", SiteBackends.Tomcat);

    [BackendFact("nginx", SiteBackends.AspNetCore)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_WithTheExactSetting_GetPastToAspNetCore() => ExpectEscapeAsync(SiteBackends.AspNetCore, "POST /login/");

    [BackendFact("nginx", SiteBackends.Express)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_WithTheExactSetting_GetPastToExpress() => ExpectEscapeAsync(SiteBackends.Express, "HEAD /report");

    [BackendFact("nginx", SiteBackends.Tomcat)]
    [Trait("Category", "Exhaustive")]
    public Task Spellings_WithTheExactSetting_GetPastToTomcat() => ExpectEscapeAsync(SiteBackends.Tomcat, "POST /login;jsessionid=1A2B");

    private static async Task ReplaceRulesAsync(TestNode node, string rules)
    {
        using var answer = await node.SendAsync(HttpMethod.Put, "/v1/rules", rules, "application/yaml");
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    private async Task ExpectNoFaultAsync(string proxy, string backend)
    {
        var faults = new List<string>();
        await RunAsync(proxy, backend, "", async (node, site, judge) =>
        {
            foreach (var (name, rules) in new[] { (nameof(ByAddress), ByAddress), (nameof(ByPath), ByPath) })
            {
                await ReplaceRulesAsync(node, rules);
                var found = await judge.FindFaultsAsync(site, () => node.AdvanceAsync("2m"));
                faults.AddRange(found.Select(fault => $"{name}: {fault}"));
            }
        });

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private Task ExpectEscapeAsync(string backend, string example) =>
        RunAsync("nginx", backend, "spellings=exact&", async (node, site, judge) =>
        {
            await ReplaceRulesAsync(node, ByAddress);
            var escapes = await judge.FindEscapesAsync(site);
            output.WriteLine($"{escapes.Count} got past.");
            Assert.Contains(escapes, escape => escape.StartsWith($"'{example}'", StringComparison.Ordinal));
        });

    private async Task RunAsync(string program, string backend, string query, Func<TestNode, SiteClient, SpellingJudge, Task> check)
    {
        var backendPort = await backends.GetPortAsync(backend);
        using var folder = new TempFolder();
        await using var node = await TestNode.StartAsync(NoLimit);
        var sample = SampleProxy.ReadSample(program, node.Address.Port, backendPort, failsOpen: false);
        sample = sample.Replace("/v1/forward-auth?", $"/v1/forward-auth?{query}", StringComparison.Ordinal);
        await using var proxy = await SampleProxy.StartAsync(program, folder, sample);
        var site = new SiteClient(proxy.Port, backendPort);
        var judge = await SpellingJudge.LearnAsync(site, SiteHandler.All);
        output.WriteLine(judge.Summary);
        await check(node, site, judge);
    }
}
