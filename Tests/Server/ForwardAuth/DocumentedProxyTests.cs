using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>docs/proxies.md shows the configurations that the tests run, and its nginx example works.</summary>
public sealed class DocumentedProxyTests
{
    private static readonly string Page = Document.Read("docs/proxies.md");

    [Theory]
    [InlineData("nginx", "nginx.conf")]
    [InlineData("yaml", "traefik-dynamic.yaml")]
    [InlineData("text", "Caddyfile")]
    public void Configuration_InTheManual_IsTheWholeSample(string language, string file) =>
        Assert.Contains($"```{language}\n{Document.Read($"samples/forward-auth/{file}")}```", Page, StringComparison.Ordinal);

    [NginxFact]
    public async Task Nginx_WithTheRulesOfTheManual_RefusesTheSixthRequest()
    {
        await using var node = await TestNode.StartAsync(Page.Split("<!-- file: site.yaml -->\n```yaml\n")[1].Split("```")[0]);
        await using var site = await SampleProcess.StartAsync("Middleware");
        await using var nginx = await Nginx.StartAsync(node.Address.Port, site.Client.BaseAddress!.Port);

        var statuses = new List<int>();
        for (var i = 0; i < 6; i++)
        {
            using var response = await nginx.Client.GetAsync("/");
            statuses.Add((int)response.StatusCode);
        }

        Assert.Equal([200, 200, 200, 200, 200, 429], statuses);
    }
}
