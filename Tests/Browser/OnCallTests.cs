using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using static Microsoft.Playwright.Assertions;
using static Throttle.Tests.Browser.ActionTests;

namespace Throttle.Tests.Browser;

/// <summary>The person on call finds a customer, and no action does more than its dialog says.</summary>
[Trait("Category", "Exhaustive")]
public sealed class OnCallTests(Chromium chromium) : BrowserTest(chromium)
{
    private const string Rules = """
        version: 1
        rules:
          - id: api
            key: [customer]
            limit:
              by: plan
              default: { algorithm: token-bucket, capacity: 2, refill: 1/d }
              pro: { algorithm: token-bucket, capacity: 60, refill: 4/d }
          - { id: pairs, match: { path: { not: /health } }, key: [path, customer|lower], limit: { algorithm: sliding-log, limit: 9, window: 1h } }
          - { id: prepaid, key: [payer], limit: { algorithm: credits, max: 10000000, initial: 20, debt: 50 } }
          - { id: mail, key: [box], limit: { algorithm: queue, capacity: 9, drain: 1/h }, deliver: { url: "http://127.0.0.1:PORT/", attempts: 1 } }
        """;

    private static readonly KeyOverride Block = new("api", "Acme", new BlockSpec(), new("anna"));

    [BrowserFact]
    public async Task Key_IsExplainedUnderAnotherPlanAndGetsAStoredOne()
    {
        await using var server = await StartAsync();
        await server.AskAsync("""{"customer":"Acme"}""", 1);
        var page = await EnterAsync(server);
        await FindAsync(page, "Acme");
        await page.GetByRole(AriaRole.Link, new() { Name = "Acme", Exact = true }).ClickAsync();
        await Expect(page.GetByText("default (of the last request)")).ToBeVisibleAsync();

        await page.GetByLabel("Explain under").SelectOptionAsync("pro");
        await Expect(page.GetByText("pro (as chosen)")).ToBeVisibleAsync();
        await Expect(page.GetByLabel("Explain under")).ToHaveValueAsync("pro");
        await ScreenTests.CheckAsync(page, "assumed-plan");

        await PressAsync(page, "Set plan…");
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Combobox).SelectOptionAsync("pro");
        await page.GetByLabel("Reason").FillAsync("They have paid.");
        await ScreenTests.CheckAsync(page, "set-plan");
        await PressAsync(page, "Set");
        await Expect(page.GetByText("pro (stored)")).ToBeVisibleAsync();
        await ConsoleServer.ShowAsync(page, "Overrides");
        await Expect(page.Locator("tbody tr")).ToContainTextAsync(["plan pro"]);
    }

    [BrowserTheory]
    [InlineData(null)]
    [InlineData("default")]
    public async Task Remove_OfAnOverrideThatHasEnded_KeepsThePlanBeneath(string? trial)
    {
        await using var server = await StartAsync();
        var rules = server.Services.GetRequiredService<IRules>();
        var top = trial is null ? Block : KeyOverride.OfPlan("api", "Acme", trial, Block.Note, TimeProvider.System.GetUtcNow().AddDays(1));
        await rules.SetOverrideAsync(KeyOverride.OfPlan("api", "Acme", "pro", Block.Note));
        await rules.SetOverrideAsync(top);
        var page = await EnterAsync(server);
        await ConsoleServer.ShowAsync(page, "Overrides");
        await PressAsync(page, "Remove…");
        await page.GetByLabel("Reason").FillAsync("They stopped.");
        await rules.RemoveOverrideAsync("api", "Acme");

        await PressAsync(page, "Remove");

        await Expect(page.Locator("dialog button:disabled")).ToHaveCountAsync(0);
        Assert.Contains("\"plan\":\"pro\"", await server.GetAsync("/v1/overrides"), StringComparison.Ordinal);
        await Expect(page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Alert)).ToContainTextAsync("now has plan pro");
        await ScreenTests.CheckAsync(page, "remove-ended");

        await page.ReloadAsync();
        await ChangeAsync(page, "Remove…", "Remove", "They have left.");
        await Expect(page.GetByText("No key has a limit of its own.")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task SetPlan_UnderABlock_WarnsThatTheBlockStays()
    {
        await using var server = await StartAsync();
        await server.Services.GetRequiredService<IRules>().SetOverrideAsync(Block);
        var page = await EnterAsync(server);
        await GoAsync(server, page, "keys/api/Acme");

        await PressAsync(page, "Set plan…");

        await Expect(page.Locator("dialog .warn")).ToContainTextAsync("The plan applies after it.");
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Combobox).SelectOptionAsync("pro");
        await page.GetByLabel("Reason").FillAsync("They have paid.");
        await ScreenTests.CheckAsync(page, "set-plan-blocked");
        await PressAsync(page, "Set");
        await Expect(page.GetByText("then plan pro").First).ToBeVisibleAsync();
        Assert.Equal(1, await server.AskAsync("""{"customer":"Acme"}""", 1));
        await ChangeAsync(page, "Remove the other limit", "Remove", "They stopped.");
        await Expect(page.GetByText("pro (stored)")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task GiveBack_UnderAnOverflow_WarnsThatTheTargetGetsNothing()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0, """
            version: 1
            rules:
              - { id: daily, key: [customer], limit: { algorithm: sliding-log, limit: 2, window: 1d }, overflow: prepaid }
              - { id: prepaid, key: [customer], limit: { algorithm: credits, max: 100, initial: 20 } }
            """);
        await server.AskAsync("""{"customer":"Acme"}""", 3);
        var page = await EnterAsync(server);
        await GoAsync(server, page, "keys/daily/Acme");

        await PressAsync(page, "Give back…");

        await Expect(page.Locator("dialog .warn")).ToContainTextAsync("The permits go to daily. If its overflow prepaid paid");
        await page.GetByLabel("Reason").FillAsync("Our fault.");
        await ScreenTests.CheckAsync(page, "give-back-overflow");
        await PressAsync(page, "Give back");
        await Expect(page.GetByText("1 of 2", new() { Exact = true })).ToBeVisibleAsync();
        Assert.Contains("\"remaining\":19", await server.GetAsync("/v1/buckets/prepaid/Acme"), StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task Customer_IsFoundAndKeepsTheNumbersOfTheirPlan()
    {
        await using var server = await StartAsync();
        await server.AskAsync("""{"customer":"Acme","plan":"pro","path":"/a"}""", 3);
        var page = await EnterAsync(server);

        await FindAsync(page, "Acne");
        await Expect(page.Locator(".answer")).ToContainTextAsync("No trace");
        await page.GetByRole(AriaRole.Link, new() { Name = "api" }).ClickAsync();
        await PressAsync(page, "Other limit…");
        await Expect(page.GetByLabel("Start from the plan")).ToHaveValueAsync("");
        await PressAsync(page, "Cancel");

        await FindAsync(page, "Acme");
        await Expect(page.Locator(".answer")).ToHaveTextAsync("Known, and within its limits.");
        await Expect(page.Locator("tbody tr")).ToContainTextAsync(["pro57 of 60", "/a|acme"]);
        await page.GetByRole(AriaRole.Link, new() { Name = "Acme", Exact = true }).ClickAsync();
        await PressAsync(page, "Other limit…");
        await ScreenTests.CheckAsync(page, "other-limit");
        await PressAsync(page, "Cancel");
        await server.AskAsync("""{"customer":"Acme","plan":"pro"}""", 1);
        await Expect(page.GetByText("56 of 60", new() { Exact = true })).ToBeVisibleAsync();

        await ChangeAsync(page, "Other limit…", "Set", "A launch.", ("capacity", "90"));
        await Expect(page.GetByText("capacity 90, refill 4/d")).ToBeVisibleAsync();
        await PressAsync(page, "Block…");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("This replaces its override");
        await PressAsync(page, "Cancel");

        await server.PostAsync("/v1/buckets/prepaid/Acme/debit", """{"permits":30}""");
        await FindAsync(page, "Acme");
        await Expect(page.Locator("tbody tr")).ToContainTextAsync(["debt 10", "A launch."]);
        await ScreenTests.CheckAsync(page, "customer");
    }

    [BrowserFact]
    public async Task OddKeys_StayTextAndBlockNobodyElse()
    {
        await using var server = await StartAsync();
        await server.AskAsync($$"""{"customer":"a\u202Eb{{new string('w', 200)}}","path":"/a"}""", 4);
        var inline = server.Services.GetRequiredService<IInlineLimits>();
        await inline.AskAsync(new("redis", "cell", new TokenBucketSpec(1, new(1, TimeSpan.TicksPerDay)), 2));
        var page = await EnterAsync(server);

        var top = page.GetByRole(AriaRole.Region, new() { Name = "Keys that were refused most" });
        await Expect(top).ToContainTextAsync("inline/redis");
        await Expect(top.GetByRole(AriaRole.Link)).ToHaveTextAsync([$"a<U+202E>b{new string('w', 200)}", "api"]);
        Assert.True(await page.EvaluateAsync<bool>("[...document.querySelectorAll('.two td')].every(cell => cell.scrollWidth <= cell.clientWidth + 1)"));
        await Expect(page.Locator(".tiles > div").Filter(new() { HasText = "Refused" })).ToContainTextAsync("1 hour 60 %");
        await ScreenTests.CheckAsync(page, "odd-keys");

        await GoAsync(server, page, "keys/api/*");
        await ChangeAsync(page, "Block…", "Block", "A scanner.");
        Assert.Equal((1, 0), (await server.AskAsync("""{"customer":"*"}""", 1), await server.AskAsync("""{"customer":"other"}""", 1)));
        await ConsoleServer.ShowAsync(page, "Overrides");
        await ChangeAsync(page, "Remove…", "Remove", "It stopped.");
        Assert.Equal(0, await server.AskAsync("""{"customer":"*"}""", 1));

        await GoAsync(server, page, "rule/");
        await page.GetByLabel("Rule", new() { Exact = true }).FillAsync("id: api\nlimit: { algorithm: unlimited }");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("A rule with this id exists.");
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Add" })).ToBeDisabledAsync();
    }

    [BrowserFact]
    public async Task TopUp_WhoseAnswerIsLost_CountsOnceAndResetNamesTheLoss()
    {
        await using var server = await StartAsync();
        var page = await EnterAsync(server);
        await page.RouteAsync(
            url => url.Contains("/credit", StringComparison.Ordinal),
            async route =>
            {
                await server.PostAsync(route.Request.Url, route.Request.PostData!);
                await route.AbortAsync();
            },
            new() { Times = 1 });
        await GoAsync(server, page, "keys/prepaid/acme");

        await PressAsync(page, "Top up…");
        await page.GetByLabel("Permits").FillAsync("5000000");
        await page.GetByLabel("Reason").FillAsync("Invoice 7.");
        await PressAsync(page, "Top up");
        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("The server does not answer.");
        await PressAsync(page, "Top up");

        await Expect(page.GetByText("nothing more was added. The balance is 5,000,020.")).ToBeVisibleAsync();
        await Expect(page.GetByText("5,000,020", new() { Exact = true })).ToBeVisibleAsync();
        await PressAsync(page, "Reset");
        await Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("Its balance of 5,000,020 is lost.");
        await ScreenTests.CheckAsync(page, "reset");
    }

    [BrowserFact]
    public async Task Queue_ShowsWaitingAndFailedWork()
    {
        await using var server = await StartAsync();
        var page = await EnterAsync(server);
        foreach (var (box, action, length) in new[] { ("a", "Retry", 2), ("b", "Delete", 1) })
        {
            await server.PostAsync($"/v1/queues/mail/{box}?id=first", "{}");
            await server.PostAsync($"/v1/queues/mail/{box}?id=second", "{}");
            await FindAsync(page, box);
            await page.GetByRole(AriaRole.Link, new() { Name = box, Exact = true }).ClickAsync();
            await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Failed work" })).ToContainTextAsync("first");
            await Expect(page.Locator(".facts")).ToContainTextAsync("second");
            await ScreenTests.CheckAsync(page, "queue");

            await PressAsync(page, $"{action}…");
            await PressAsync(page, action);

            await Expect(page.GetByText("Nothing has failed for good.")).ToBeVisibleAsync();
            await Expect(page.Locator(".facts dd").First).ToHaveTextAsync($"{length}");
        }
    }

    [BrowserFact]
    public async Task FailedWork_OfAWholeRule_IsListedAndDeleted()
    {
        await using var server = await StartAsync();
        var page = await EnterAsync(server);
        foreach (var box in new[] { "a", "<b>" })
        {
            await server.PostAsync($"/v1/queues/mail/{Uri.EscapeDataString(box)}?id=first", "{}");
            await page.EvaluateAsync("box => location.hash = `#/keys/mail/${encodeURIComponent(box)}`", box);
            await Expect(page.Locator("h1")).ToContainTextAsync(box);
            await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Failed work" })).ToContainTextAsync("first");
        }

        await page.GetByRole(AriaRole.Link, new() { Name = "mail", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Its failed work" }).ClickAsync();
        await Expect(page.Locator("tbody tr")).ToContainTextAsync(["<b>first", "afirst"]);
        await ScreenTests.CheckAsync(page, "failed-work");

        await page.GetByRole(AriaRole.Button, new() { Name = "Delete…" }).First.ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete", Exact = true }).ClickAsync();

        await Expect(page.Locator("tbody tr")).ToHaveCountAsync(1);
    }

    [BrowserFact]
    public async Task Queue_IsRetriedClearedAndEmptiedInBulk()
    {
        await using var server = await StartAsync();
        var page = await EnterAsync(server);
        foreach (var box in new[] { "first-box", "second-box" })
        {
            await server.PostAsync($"/v1/queues/mail/{box}?id=of-{box}", "{}");
            await page.EvaluateAsync("box => location.hash = `#/keys/mail/${box}`", box);
            await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Failed work" })).ToContainTextAsync($"of-{box}");
        }

        await ConfirmAsync("Retry all…", "Retry all");
        await Expect(page.Locator(".facts")).ToContainTextAsync("of-second-box");
        await ConfirmAsync("Clear the queue…", "Clear");
        await Expect(page.GetByText("Nothing waits.")).ToBeVisibleAsync();
        await page.EvaluateAsync("location.hash = '#/failed/mail'");
        await Expect(page.Locator("tbody tr")).ToContainTextAsync("of-first-box");
        await ConfirmAsync("Delete all…", "Delete all");
        await Expect(page.GetByText("Nothing has failed for good.")).ToBeVisibleAsync();

        async Task ConfirmAsync(string button, string confirmation)
        {
            await PressAsync(page, button);
            await page.GetByLabel("Reason").FillAsync("outage");
            await PressAsync(page, confirmation);
        }
    }

    [BrowserFact]
    public async Task Page_SaysWhyTheStoreIsAwayAndThatRulesAreReadOnly()
    {
        await using var server = await StartAsync(isReadOnly: true);
        var page = await EnterAsync(server);
        await Expect(page.Locator(".state .good")).ToHaveTextAsync("Enforcing");

        await page.RouteAsync("**/v1/cluster", route => route.FulfillAsync(new() { Json = new { nodes = new[] { new { storage = new { problem = "The disk is full." } } } } }));
        await page.RouteAsync("**/health/ready", route => route.FulfillAsync(new() { Status = (int)HttpStatusCode.ServiceUnavailable, Json = new { reason = "No contact.", warning = "A clock is off." } }));
        await Expect(page.Locator(".state .warn")).ToHaveTextAsync("Storage fails");

        await ConsoleServer.ShowAsync(page, "Rules");
        await Expect(page.Locator(".note")).ToContainTextAsync(["No contact.", "The disk is full.", "A clock is off.", "read-only"]);
        await Expect(page.GetByRole(AriaRole.Row).Filter(new() { HasText = "pairs" })).ToContainTextAsync("path not /healthpath, customer|lower");
        await Expect(page.GetByText("New rule")).ToHaveCountAsync(0);
        await GoAsync(server, page, "rule/api");
        await Expect(page.Locator("pre")).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Edit" })).ToHaveCountAsync(0);
    }

    private static Task<ConsoleServer> StartAsync(bool isReadOnly = false) =>
        ConsoleServer.StartAsync(silos: 0, Rules.Replace("PORT", $"{FreePorts.Take()}", StringComparison.Ordinal), isReadOnly);

    private static Task PressAsync(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true }).ClickAsync();

    private static Task<IResponse?> GoAsync(ConsoleServer server, IPage page, string screen) => page.GotoAsync($"{server.Address}console#/{screen}");

    private static async Task FindAsync(IPage page, string key)
    {
        await page.GetByLabel("Find a customer").FillAsync(key);
        await PressAsync(page, "Find");
    }

    private async Task<IPage> EnterAsync(ConsoleServer server)
    {
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        return page;
    }
}
