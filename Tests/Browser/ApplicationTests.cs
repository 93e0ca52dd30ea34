using System.Net;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Tests.Server.Applications;
using static Microsoft.Playwright.Assertions;

namespace Throttle.Tests.Browser;

/// <summary>The console in an application, behind its cookie login.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ApplicationTests(Chromium chromium) : BrowserTest(chromium)
{
    [BrowserFact]
    public async Task Operator_AfterTheLogin_ChangesAKeyInTheirOwnName()
    {
        await using var app = new ConsoleApplication();
        var page = await EnterAsync(app);
        for (var i = 0; i < 8; i++)
        {
            await app.AcquireAsync("acme");
        }

        await Expect(page.GetByText("Enforcing", new() { Exact = true })).ToBeVisibleAsync();
        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Rules that changed most" })).ToContainTextAsync("api");
        await Expect(page.Locator(".who")).ToHaveTextAsync("olga");
        await ScreenTests.CheckAsync(page, "application");
        await page.GotoAsync($"{app.Address}/throttle/console#/keys/api/acme");
        await ActionTests.ChangeAsync(page, "Give back…", "Give back", "Our fault.", ("Permits", "2"));
        await Expect(page.GetByText("2 of 5", new() { Exact = true })).ToBeVisibleAsync();

        await ConsoleServer.ShowAsync(page, "Audit");
        await Expect(page.GetByRole(AriaRole.Row).Filter(new() { HasText = "Our fault." })).ToContainTextAsync("olga");
    }

    [BrowserFact]
    public async Task Overview_LiveStreamMissesASecond_StillShowsItsDecisions()
    {
        var clock = new VirtualTimeProvider(TimeProvider.System.GetUtcNow());
        await using var app = new ConsoleApplication { AddServices = services => services.AddSingleton<TimeProvider>(clock) };
        await app.StartAsync(user: null);
        var page = await Browser.OpenAsync();
        await page.RouteAsync("**/v1/live*", async route =>
        {
            await app.AcquireAsync("acme");
            clock.Advance(TimeSpan.FromSeconds(2));
            await route.ContinueAsync();
        });

        await page.GotoAsync($"{app.Address}/throttle");
        await LogInAsync(page);

        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "Rules that changed most" })).ToContainTextAsync("api");
    }

    [BrowserTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Login_Expired_LeadsBackThroughTheApplicationsLogin(bool redirectsScripts)
    {
        await using var app = new ConsoleApplication { AddServices = redirectsScripts ? RedirectEveryRequest : null };
        var page = await EnterAsync(app);

        await page.Context.ClearCookiesAsync();

        await Expect(page.GetByText("Your login has expired")).ToBeVisibleAsync();
        await Expect(page.GetByLabel("Token")).ToHaveCountAsync(0);
        await ScreenTests.CheckAsync(page, "application-expired");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign in again" }).ClickAsync();
        await LogInAsync(page);
    }

    [BrowserFact]
    public async Task Neighbour_WithTheCookieAndCors_ChangesNothing()
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddCors(),
            Map = web =>
            {
                web.UseCors(cors => cors.SetIsOriginAllowed(_ => true).AllowAnyHeader().AllowAnyMethod().AllowCredentials());
                web.UseAuthentication().UseAuthorization();
                ConsoleApplication.MapForOperators(web);
            },
        };
        await using var neighbour = new ConsoleApplication();
        await neighbour.StartAsync(user: null);
        var page = await EnterAsync(app);
        await page.GotoAsync($"{neighbour.Address}/login");

        var code = await page.EvaluateAsync<string>(
            """
            url => fetch(url, { method: 'DELETE', credentials: 'include', headers: { 'Throttle-Console': '1' } })
              .then(answer => answer.json()).then(problem => problem.code)
            """,
            $"{app.Address}/throttle/v1/rules/api");

        Assert.Equal("cross-origin", code);
        Assert.Equal(1, app.Services.GetRequiredService<IRules>().Current.Version);
    }

    [BrowserFact]
    public async Task Screens_InAnOrleansClient_NameTheMissingParts()
    {
        var siloPort = FreePorts.Take();
        var gatewayPort = FreePorts.Take();
        await using var owner = new ConsoleApplication
        {
            AddEngine = builder => builder.UseOrleans(silo => silo
                .UseLocalhostClustering(siloPort, gatewayPort, new IPEndPoint(IPAddress.Loopback, siloPort))
                .AddMemoryGrainStorage("throttle")
                .AddThrottleGrains(options => options.FirstRules = new(ConsoleApplication.Rules))),
            AddServices = services => services.AddThrottleClient(),
        };
        await owner.StartAsync(user: null);
        await using var app = new ConsoleApplication
        {
            AddEngine = builder => builder.UseOrleansClient(client => client.UseLocalhostClustering(gatewayPort)),
            AddServices = services => services.AddThrottleClient(),
        };
        var page = await EnterAsync(app);

        const string NoActivity = "does not remember recent decisions";
        foreach (var (screen, text) in new[]
        {
            ("", NoActivity), ("cluster", "does not know the nodes"), ("keys", NoActivity), ("rule/api", "No key has a limit of its own"),
            ("keys/api/acme", NoActivity), ("audit", "Nobody has changed anything"), ("rules", NoActivity),
        })
        {
            await page.GotoAsync($"{app.Address}/throttle/console#/{screen}");
            await Expect(page.GetByText(text)).ToBeVisibleAsync();
            await Expect(page.Locator(".note.error:visible")).ToHaveCountAsync(0);
        }

        await ScreenTests.CheckAsync(page, "application-client");
    }

    /// <summary>Answers scripts as OpenID Connect does.</summary>
    private static void RedirectEveryRequest(IServiceCollection services) => services.ConfigureAll<CookieAuthenticationOptions>(cookie =>
        cookie.Events.OnRedirectToLogin = context =>
        {
            context.Response.Redirect(context.RedirectUri);
            return Task.CompletedTask;
        });

    private static async Task LogInAsync(IPage page)
    {
        await page.GetByLabel("User").FillAsync("olga");
        await page.GetByRole(AriaRole.Button, new() { Name = "Log in" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Overview" })).ToBeVisibleAsync();
    }

    private async Task<IPage> EnterAsync(ConsoleApplication app)
    {
        await app.StartAsync(user: null);
        var page = await Browser.OpenAsync();
        await page.GotoAsync($"{app.Address}/throttle");
        await LogInAsync(page);
        return page;
    }
}
