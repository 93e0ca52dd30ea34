using Microsoft.Playwright;

namespace Throttle.Tests.Browser;

/// <summary>The Blazor page of the sample Portal, which has the hub filter and allows each address 30 requests a minute.</summary>
[Trait("Category", "Exhaustive")]
public sealed class BlazorTests(Chromium chromium) : BrowserTest(chromium)
{
    [BrowserTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Page_WithMoreClicksThanTheLimit_KeepsCounting(bool polls)
    {
        await using var sample = await SampleProcess.StartAsync("Portal");
        var page = await Browser.OpenAsync();
        await (polls ? page.AddInitScriptAsync("window.WebSocket = undefined;") : Task.CompletedTask);
        await page.GotoAsync($"{sample.Client.BaseAddress}");

        for (var count = 1; count <= 40; count++)
        {
            await page.GetByRole(AriaRole.Button).ClickAsync();
            await Assertions.Expect(page.GetByRole(AriaRole.Status)).ToHaveTextAsync($"{count}");
        }

        using var next = await sample.Client.GetAsync("/");
        Assert.True(next.IsSuccessStatusCode);
        await page.Context.CloseAsync();
    }

    [BrowserFact]
    public async Task Rule_ThatNamesTheHubOfBlazor_LimitsIt()
    {
        string[] rule = ["id=circuit", "match:hub=ComponentHub", "limit:algorithm=credits", "limit:max=2", "limit:initial=2"];
        await using var sample = await SampleProcess.StartAsync(
            "Portal", [.. rule.Select(field => $"--Throttle:Rules:0:{field}"), "--Logging:LogLevel:Microsoft.AspNetCore.SignalR=Debug"]);
        var page = await Browser.OpenAsync();

        await page.GotoAsync($"{sample.Client.BaseAddress}");

        Assert.Contains("circuit", await sample.WaitForLineAsync("ThrottleRefusedException"), StringComparison.Ordinal);
        await page.Context.CloseAsync();
    }
}
