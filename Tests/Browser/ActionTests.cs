using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Throttle.Tests.Browser;

/// <summary>An operator changes rules and limits in the console, on one node and in a cluster.</summary>
public sealed class ActionTests(Chromium chromium) : BrowserTest(chromium)
{
    private const string Acme = """{"path":"/api/x","customer":"acme"}""";

    [BrowserTheory]
    [InlineData(0)]
    [InlineData(2)]
    [Trait("Category", "Exhaustive")]
    public async Task RefusedCustomer_IsFoundExplainedAndLimitedLessUntilTonight(int silos)
    {
        await using var server = await ConsoleServer.StartAsync(silos);
        Assert.Equal(3, await server.AskAsync(Acme, 8));
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);

        await ConsoleServer.ShowAsync(page, "Keys");
        await page.GetByRole(AriaRole.Region, new() { Name = "Refused most" }).GetByRole(AriaRole.Link, new() { Name = "acme" }).ClickAsync();
        await Expect(page.Locator(".answer.bad")).ToBeVisibleAsync();
        await Expect(page.GetByText("0 of 5", new() { Exact = true })).ToBeVisibleAsync();

        await ChangeAsync(page, "Other limit…", "Set", "They test their new release.", ("capacity", "50"));
        await Expect(page.GetByText("They test their new release.")).ToBeVisibleAsync();
        await ChangeAsync(page, "Reset", "Reset", "They waited long enough.");
        await Expect(page.GetByText("50 of 50", new() { Exact = true })).ToBeVisibleAsync();
        Assert.Equal(0, await server.AskAsync(Acme, 20));

        await ConsoleServer.ShowAsync(page, "Audit");
        await Expect(page.GetByRole(AriaRole.Row).Filter(new() { HasText = "set another limit" })).ToContainTextAsync("They test their new release.");
        await Expect(page.GetByRole(AriaRole.Row).Filter(new() { HasText = "They waited long enough." })).ToContainTextAsync("0 → 50");
    }

    [BrowserFact]
    public async Task Key_IsBlockedFreedAndGetsPermitsBack()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        await server.AskAsync(Acme, 5);
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        await page.GetByLabel("Find a customer").FillAsync("acme");
        await page.Keyboard.PressAsync("Enter");
        await page.GetByRole(AriaRole.Link, new() { Name = "acme" }).ClickAsync();

        await ChangeAsync(page, "Give back…", "Give back", "Our fault.", ("Permits", "2"));
        await Expect(page.GetByText("2 of 5", new() { Exact = true })).ToBeVisibleAsync();
        await ChangeAsync(page, "Block…", "Block", "They attack us.");
        await Expect(page.Locator(".answer.bad")).ToBeVisibleAsync();
        Assert.Equal(1, await server.AskAsync(Acme, 1));
        await ChangeAsync(page, "Remove the other limit", "Remove", "They stopped.");
        await Expect(page.Locator(".answer.good")).ToBeVisibleAsync();
        Assert.Equal(0, await server.AskAsync(Acme, 1));
        var audit = await server.GetAsync("/v1/audit");
        Assert.All(new[] { "Our fault.", "They attack us.", "They stopped." }, reason => Assert.Contains(reason, audit, StringComparison.Ordinal));
    }

    [BrowserTheory]
    [InlineData(0)]
    [InlineData(2)]
    [Trait("Category", "Exhaustive")]
    public async Task Rule_IsEditedWithADifferenceAndRolledBack(int silos)
    {
        await using var server = await ConsoleServer.StartAsync(silos);
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        await ConsoleServer.ShowAsync(page, "Rules");
        await page.GetByRole(AriaRole.Link, new() { Name = "api", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        var text = page.GetByLabel("Rule", new() { Exact = true });
        var before = await text.InputValueAsync();

        await text.FillAsync(before.Replace("capacity: 5", "capacity: 0", StringComparison.Ordinal));
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("capacity");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Apply" })).ToBeDisabledAsync();

        await text.FillAsync(before.Replace("capacity: 5", "capacity: 7", StringComparison.Ordinal));
        await Expect(page.Locator(".diff")).ToContainTextAsync("limit.capacity: 5 → 7");
        await page.GetByLabel("Reason").FillAsync("More for everybody.");
        await page.GetByRole(AriaRole.Button, new() { Name = "Apply" }).ClickAsync();
        await Expect(page.Locator("pre")).ToContainTextAsync("capacity: 7");

        await page.GotoAsync(new Uri(server.Address, "/console#/history").ToString());
        await page.GetByText("More for everybody.").ClickAsync();
        await Expect(page.Locator(".diff")).ToContainTextAsync("limit.capacity: 5 → 7");
        await page.GetByRole(AriaRole.Button, new() { Name = "Roll back" }).ClickAsync();
        await Expect(page.Locator("dialog .diff")).ToContainTextAsync("limit.capacity: 7 → 5");
        await page.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();
        await Expect(page.Locator("dialog")).ToHaveCountAsync(0);
        await ChangeAsync(page, "Roll back", "Roll back", "Too much.");
        await Expect(page.GetByText("Too much.")).ToBeVisibleAsync();
        Assert.Contains("\"capacity\":5", await server.GetAsync("/v1/rules/api"), StringComparison.Ordinal);
    }

    [BrowserFact]
    [Trait("Category", "Exhaustive")]
    public async Task Dialogs_OfARuleWithBalances_WarnBeforehand()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        await page.GotoAsync(new Uri(server.Address, "/console#/rule").ToString());
        await page.GetByLabel("Rule", new() { Exact = true }).FillAsync("id: paid\nkey: [user]\nlimit: { algorithm: credits, max: 100 }");
        await Expect(page.Locator("#rule-check")).ToContainTextAsync("still kept under 'paid'");
        await page.GetByLabel("Reason").FillAsync("We sell credits.");
        await page.GetByRole(AriaRole.Button, new() { Name = "Add" }).ClickAsync();
        await Expect(page.Locator("pre")).ToContainTextAsync("credits");

        foreach (var (screen, button, warning) in new[]
        {
            ("keys/paid/acme", "Reset", "loses its balance"), ("rule/paid", "Delete", "Balances are kept"), ("history", "Roll back", "Balances are kept"),
        })
        {
            await page.GotoAsync(new Uri(server.Address, $"/console#/{screen}").ToString());
            await page.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();
            await Expect(page.Locator("dialog .note.warn")).ToContainTextAsync(warning);
            await page.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();
        }
    }

    [BrowserFact]
    [Trait("Category", "Exhaustive")]
    public async Task AccessLog_ShowsWhoWouldWinAndLose()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        await ConsoleServer.ShowAsync(page, "What if");
        const string Line = """192.0.2.7 - ada [17/May/2026:10:05:03 +0000] "GET /pages/a HTTP/1.1" 200 12 "-" "curl/8" """;
        await page.GetByLabel("Access log").SetInputFilesAsync(new FilePayload { Name = "access.log", MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes($"{Line}\n{Line}\n{Line}") });
        await page.GetByLabel("Rules to try").FillAsync("""
            version: 1
            rules: [{ id: strict, key: [user], limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }]
            """);
        await page.GetByRole(AriaRole.Button, new() { Name = "Compare" }).ClickAsync();
        await Expect(page.GetByText("Of 3 requests, 2 would be refused instead of 0.")).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Refused more often" })).ToContainTextAsync("ada");
    }

    [BrowserFact]
    public async Task SignIn_WorksByKeyboardAndKeepsTheTokenFromScripts()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await Browser.OpenAsync();
        await page.GotoAsync(new Uri(server.Address, "/console").ToString());
        await Expect(page.GetByLabel("Token")).ToBeFocusedAsync();
        await page.Keyboard.TypeAsync("wrong");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("The token is wrong, or is no longer valid.");

        await server.EnterAsync(page);
        Assert.Equal("", await page.EvaluateAsync<string>("document.cookie"));
        await page.ReloadAsync();
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Overview" })).ToBeVisibleAsync();

        // Skip link, name, and the five screens.
        for (var i = 0; i < 4; i++)
        {
            await page.Keyboard.PressAsync("Tab");
        }

        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Rules" })).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await page.ReloadAsync();
        await Expect(page.GetByLabel("Token")).ToBeVisibleAsync();
    }

    /// <summary>Presses a button of the page, fills the dialog, and confirms it.</summary>
    internal static async Task ChangeAsync(IPage page, string action, string confirm, string reason, params (string Label, string Value)[] values)
    {
        await page.GetByRole(AriaRole.Main).GetByRole(AriaRole.Button, new() { Name = action, Exact = true }).ClickAsync();
        var dialog = page.GetByRole(AriaRole.Dialog);
        foreach (var (label, value) in values)
        {
            await dialog.GetByLabel(label).FillAsync(value);
        }

        await dialog.GetByLabel("Reason").FillAsync(reason);
        await dialog.GetByRole(AriaRole.Button, new() { Name = confirm, Exact = true }).ClickAsync();
        await Expect(dialog).ToHaveCountAsync(0);
    }
}
