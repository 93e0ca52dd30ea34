using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Throttle.Tests.Browser;

/// <summary>A screen makes some of its requests after it has appeared. They can fail, or outlast it.</summary>
public sealed class LateAnswerTests(Chromium chromium) : BrowserTest(chromium)
{
    private const string Reason = "The store is away.";

    private static readonly RouteFulfillOptions Failure = new() { Status = 503, Json = new { detail = Reason } };

    [BrowserFact]
    public async Task Rule_LeftBeforeItsOverridesCome_RaisesNoError()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await EnterAsync(server);
        var errors = new List<string>();
        page.PageError += (_, error) => errors.Add(error);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync("**/v1/overrides*", _ => asked.TrySetResult());
        await page.GotoAsync(new Uri(server.Address, "/console#/rule/api").ToString());
        await asked.Task.WaitAsync(Patience.OfStep);

        await ConsoleServer.ShowAsync(page, "Audit");

        await Expect(page.GetByText("Nobody has changed anything.")).ToBeVisibleAsync();
        Assert.Empty(errors);
    }

    [BrowserFact]
    public async Task Rule_WhoseOverridesFail_SaysWhy()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await EnterAsync(server);
        await page.RouteAsync("**/v1/overrides*", route => route.FulfillAsync(Failure));

        await page.GotoAsync(new Uri(server.Address, "/console#/rule/api").ToString());

        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync(Reason);
        await Expect(page.Locator("pre")).ToContainTextAsync("token-bucket");
    }

    [BrowserFact]
    public async Task Rules_WhoseMissedSecondsFail_SayThatTheNumbersAreOld()
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await EnterAsync(server);
        var later = TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeSeconds();
        var data = $$"""{"at":{{later}},"rules":[]}""";
        var frame = new RouteFulfillOptions { ContentType = "text/event-stream", Body = $"data: {data}\n\n" };
        await ConsoleServer.ShowAsync(page, "Audit");
        await Expect(page.GetByText("Nobody has changed anything.")).ToBeVisibleAsync();
        await page.RouteAsync("**/v1/live*", async live =>
        {
            await page.RouteAsync("**/v1/series*", series => series.FulfillAsync(Failure));
            await live.FulfillAsync(frame);
        });

        await ConsoleServer.ShowAsync(page, "Rules");

        await Expect(page.GetByText($"{Reason} The numbers are old.")).ToBeVisibleAsync();
    }

    [BrowserTheory]
    [InlineData("audit", "Earlier changes")]
    [InlineData("history", "Earlier versions")]
    public async Task List_WhoseNextPageFails_SaysWhy(string screen, string button)
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await EnterAsync(server);
        var first = new RouteFulfillOptions { Body = """{"entries":[],"versions":[],"next":7}""", ContentType = "application/json" };
        await page.RouteAsync($"**/v1/{screen}*", route =>
            route.FulfillAsync(route.Request.Url.Contains("before=7", StringComparison.Ordinal) ? Failure : first));
        await page.GotoAsync(new Uri(server.Address, $"/console#/{screen}").ToString());

        await page.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync();

        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveTextAsync(Reason);
    }

    [BrowserTheory]
    [InlineData("audit", "Earlier changes")]
    [InlineData("history", "Earlier versions")]
    public async Task List_WhileAPageLoads_CannotAskForItAgain(string screen, string button)
    {
        await using var server = await ConsoleServer.StartAsync(silos: 0);
        var page = await EnterAsync(server);
        var asked = new TaskCompletionSource<IRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await page.RouteAsync($"**/v1/{screen}*", route => asked.TrySetResult(route));
        await page.GotoAsync(new Uri(server.Address, $"/console#/{screen}").ToString());
        var first = await asked.Task.WaitAsync(Patience.OfStep);
        var more = page.GetByRole(AriaRole.Button, new() { Name = button });

        Assert.False(await more.IsVisibleAsync());

        await first.FulfillAsync(new() { Body = """{"entries":[],"versions":[],"next":7}""", ContentType = "application/json" });
        await more.ClickAsync();

        Assert.True(await more.IsDisabledAsync());
    }

    private async Task<IPage> EnterAsync(ConsoleServer server)
    {
        var page = await Browser.OpenAsync();
        await server.EnterAsync(page);
        return page;
    }
}
