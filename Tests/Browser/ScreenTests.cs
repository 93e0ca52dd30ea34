using Deque.AxeCore.Commons;
using Microsoft.Playwright;

namespace Throttle.Tests.Browser;

/// <summary>Every screen, as different operators see it. The pictures are in <c>artifacts/console</c>, for people to look at.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ScreenTests(Chromium chromium) : BrowserTest(chromium)
{
    /// <summary>The address of each screen, and a text that it has once it has loaded.</summary>
    private static readonly (string Name, string Address, string Text)[] Screens =
    [
        ("overview", "#/", "2 rules refuse, 1 only counts."),
        ("rules", "#/rules", "pages"),
        ("rule", "#/rule/api", "capacity: 5"),
        ("shadow", "#/rule/login", "If it were enforced, it would have refused"),
        ("new-rule", "#/rule/", "New: new-rule"),
        ("history", "#/history", "in force"),
        ("keys", "#/keys", "globex"),
        ("key", "#/keys/api/acme", "0 of 5"),
        ("search", "#/search/acme", "Needs attention under api."),
        ("overrides", "#/overrides", "No key has a limit of its own."),
        ("cluster", "#/cluster", "nodes answer"),
        ("what-if", "#/what-if", "Rules to try"),
        ("audit", "#/audit", "Nobody has changed anything."),
    ];

    public static TheoryData<string, int, bool> Modes => new() { { "light", 1280, false }, { "dark", 1600, true }, { "narrow", 360, false } };

    [BrowserTheory]
    [MemberData(nameof(Modes))]
    public async Task Screens_AreReadableForEverybody(string mode, int width, bool isDark)
    {
        await using var server = await ConsoleServer.StartAsync(silos: 2);
        await server.AskAsync("""{"path":"/api/x","customer":"acme"}""", 12);
        await server.AskAsync("""{"path":"/api/x","customer":"globex"}""", 7);
        await server.AskAsync("""{"path":"/login","ip":"192.0.2.7"}""", 4);
        var page = await Browser.OpenAsync(width, isDark);
        var faults = new List<string>();
        page.PageError += (_, error) => faults.Add(error);
        page.Console += (_, message) => faults.AddRange(message.Type == "error" && !message.Text.Contains("401", StringComparison.Ordinal) ? [message.Text] : []);
        await server.EnterAsync(page);
        foreach (var (name, address, text) in Screens)
        {
            await page.GotoAsync(new Uri(server.Address, $"/console{address}").ToString());
            await Assertions.Expect(page.GetByText(text).First).ToBeVisibleAsync();
            await page.ScreenshotAsync(new() { Path = Path.Combine(Repository.Root, "artifacts", "console", $"{name}-{mode}.png"), FullPage = true });
            faults.AddRange(await FaultsAsync(page, $"{name}, {mode}"));
        }

        Assert.Empty(faults);
    }

    [BrowserFact]
    public async Task Screens_OfARuleWithADeadPattern_NameTheRightForm()
    {
        const string rules = "version: 1\nrules: [{ id: orders, match: { path: '/orders/<b>' }, limit: { algorithm: block } }]";
        await using var server = await ConsoleServer.StartAsync(silos: 1, rules);
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        foreach (var (address, title) in new[] { ("rules", "Rules"), ("rule/orders", "orders") })
        {
            await page.GotoAsync(new Uri(server.Address, $"/console#/{address}").ToString());
            await Assertions.Expect(page.Locator("h1")).ToHaveTextAsync(title);
            await Assertions.Expect(page.GetByText("'/orders/<b>' matches no ordinary request; write '/orders/{b}'")).ToBeVisibleAsync();
            await page.ScreenshotAsync(new() { Path = Path.Combine(Repository.Root, "artifacts", "console", $"warning-{title}.png") });
        }
    }

    [BrowserFact]
    public async Task Screens_NameASiloThatDoesNotAnswer()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 1);
        await using var other = await server.StartProcessAsync();
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        await ConsoleServer.ShowAsync(page, "Cluster");
        await Assertions.Expect(page.GetByText("All 2 nodes answer")).ToBeVisibleAsync();

        other.Freeze();

        await SkipUntilShownAsync("1 of 2 nodes does not answer");
        await ConsoleServer.ShowAsync(page, "Overview");
        await SkipUntilShownAsync("does not answer. The numbers lack its part.");

        // If the other silo were killed, the first would wait half a minute for it when it stops.
        other.Thaw();
        other.Terminate();
        await other.WaitForExitAsync();

        Task SkipUntilShownAsync(string text) => server.Timeouts.SkipUntilAsync(Assertions.Expect(page.GetByText(text)).ToBeVisibleAsync());
    }

    [BrowserFact]
    public async Task Cluster_WithABrokenLink_NamesItsEnds()
    {
        const string Answer = """
            {"rulesVersion":1,"nodes":[
              {"name":"a","status":"active","rulesVersion":1,"buckets":0,"startedAt":1,"unreachable":["<b>"]},
              {"name":"<b>","status":"active","rulesVersion":1,"buckets":0,"startedAt":1,"unreachable":[]}]}
            """;
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        await page.RouteAsync("**/v1/cluster*", route => route.FulfillAsync(new() { ContentType = "application/json", Body = Answer }));

        await page.GotoAsync(new Uri(server.Address, "/console#/cluster").ToString());

        await Assertions.Expect(page.GetByText("A link is broken a cannot reach <b>.")).ToBeVisibleAsync();
        await page.ScreenshotAsync(new() { Path = Path.Combine(Repository.Root, "artifacts", "console", "broken-link.png") });
    }

    [BrowserFact]
    public async Task Check_OfAButtonWithoutAName_FindsIt()
    {
        var page = await Browser.OpenAsync();
        await page.SetContentAsync("<button id='mute'></button>");

        Assert.Contains(await FindViolationsAsync(page), violation => violation.EndsWith(": #mute", StringComparison.Ordinal));
    }

    /// <summary>Takes a picture of what another test has led to, and checks it like a screen.</summary>
    internal static async Task CheckAsync(IPage page, string name)
    {
        await page.ScreenshotAsync(new() { Path = Path.Combine(Repository.Root, "artifacts", "console", $"{name}.png") });
        Assert.Empty(await FaultsAsync(page, name));
    }

    private static async Task<IEnumerable<string>> FaultsAsync(IPage page, string screen)
    {
        var excess = await page.EvaluateAsync<int>("document.documentElement.scrollWidth - innerWidth");
        var violations = await FindViolationsAsync(page);
        return violations.Select(violation => $"{screen}: {violation}").Concat(excess > 0 ? [$"{screen}: {excess} pixels are beside the window."] : []);
    }

    /// <summary>Loads axe once for each document. The library's <c>RunAxe</c> would load it twice for each check, once in a new window.</summary>
    private static async Task<string[]> FindViolationsAsync(IPage page)
    {
        if (await page.EvaluateAsync<bool>("window.axe === undefined"))
        {
            await page.EvaluateAsync(new BundledAxeScriptProvider().GetScript());
        }

        return await page.EvaluateAsync<string[]>("""
            async () => (await axe.run({ resultTypes: ['violations'] })).violations
                .filter(violation => ['serious', 'critical'].includes(violation.impact))
                .map(violation => `${violation.help}: ${violation.nodes.map(node => node.target).join(' ')}`)
            """);
    }
}
