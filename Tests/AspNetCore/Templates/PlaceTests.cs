using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>Each way to attach a limit, in each place and under each registration, works or draws a warning with the fix.</summary>
public sealed class PlaceTests
{
    private const string AddMiddleware = "Call AddThrottleMiddleware";
    private const string AddHubs = "Call AddSignalR().AddThrottle()";
    private const string NoEndpoint = "No endpoint has it";

    private static readonly Rule One = LimitBy.TokenBucket("one", 1, "1/h") with { OnlyByName = true };

    // The place, its path, and the fix that the start names: with rules alone, with AddThrottleMiddleware, and with the hub filter.
    private static readonly (string Place, string? Path, string?[] Fixes)[] Table =
    [
        ("Places.Handler", "/handler", [AddMiddleware, null, null]),
        ("Places.Delegate", "/delegate", [AddMiddleware, null, null]),
        ("a lambda or local function of PlaceTests", "/lambda", [AddMiddleware, null, null]),
        ("WholeController", "/controller", [AddMiddleware, null, null]),
        ("PartController.Run", "/action", [AddMiddleware, null, null]),
        ("RoutedComponent", "/component", [AddMiddleware, null, null]),
        ("WholePage", null, [AddMiddleware, null, null]),
        ("CompiledPage", null, [AddMiddleware, null, null]),
        ("a lambda or local function of Places", null, [AddMiddleware, NoEndpoint, NoEndpoint]),
        ("WholeHub", null, [AddHubs, AddHubs, null]),
        ("PartHub.Send", null, [AddHubs, AddHubs, null]),
        ("Handlers", null, [AddMiddleware, NoEndpoint, NoEndpoint]),
        ("Service.Run", null, [AddMiddleware, NoEndpoint, NoEndpoint]),
        ("IContract.Run", null, [AddMiddleware, NoEndpoint, NoEndpoint]),
        ("PartController.Help", null, [AddMiddleware, NoEndpoint, NoEndpoint]),
        ("PartPage.OnPost", null, [.. Enumerable.Repeat("A Razor page is one endpoint", 3)]),
        ("InnerComponent", null, [.. Enumerable.Repeat("Only the request for a page", 3)]),
        ("RoutedComponent.Click", null, [.. Enumerable.Repeat("Only the request for a page", 3)]),
        ("PartHub.OnConnectedAsync", null, [.. Enumerable.Repeat("Clients do not invoke this method", 3)]),
    ];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Attribute_InEachPlace_LimitsOrTheStartNamesTheFix(int registration)
    {
        await using var app = await StartAsync(services =>
        {
            services.AddThrottle(One);
            _ = registration == 1 ? services.AddThrottleMiddleware() : registration == 2 ? services.AddSignalR().AddThrottle().Services : services;
        });

        foreach (var (place, path, fixes) in Table)
        {
            var warning = app.Log.Lines.SingleOrDefault(line => line.StartsWith($"[Throttle] on {place} limits", StringComparison.Ordinal));
            Assert.True(fixes[registration] is { } fix ? warning?.Contains(fix, StringComparison.Ordinal) == true : warning is null, $"{place}: {warning}");
            if (path is not null)
            {
                await app.Throttle.ResetAsync("one", "");
                Assert.Equal((place, warning is null ? "200 429" : "200 200"), (place, await app.StatusesAsync(2, path)));
            }
        }
    }

    [Theory]
    [InlineData("/controller")]
    [InlineData("/action")]
    public async Task Attribute_OfMvcWithoutAnyMethodOfThrottle_WarnsAtItsFirstRequest(string path)
    {
        await using var app = await StartAsync(services => services.AddSingleton<IThrottle>(_ => new LocalThrottle(One)));

        await app.StatusesAsync(3, path);

        Assert.Contains("call AddThrottleMiddleware", Assert.Single(app.Log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no middleware", "The rule 'all' does not limit endpoints that name no rule. Call UseThrottle")]
    [InlineData("kept by one", "The rule 'all' does not limit endpoints that name no rule")]
    [InlineData("after the endpoints", "UseThrottle comes after UseEndpoints")]
    [InlineData("two calls", "does not ask the rule 'one', because RequireThrottle(\"all\") replaces it")]
    [InlineData("over an attribute", "does not ask the rule 'one', because RequireThrottle(\"all\") replaces it")]
    [InlineData("under a group", null)]
    [InlineData("named", null)]
    [InlineData("middleware", null)]
    public async Task Pipeline_ThatLosesALimit_StartsWithAWarning(string pipeline, string? warning)
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(One, LimitBy.TokenBucket("all", 9, "1/h", "ip"), LimitBy.TokenBucket("of-code", 9, "1/h", "tenant"))
                .AddThrottleMiddleware(),
            app =>
            {
                app.MapGet("/", () => "in");
                _ = pipeline switch
                {
                    "after the endpoints" => app.UseRouting().UseEndpoints(_ => { }).UseThrottle(),
                    "two calls" => app.MapGet("/a", () => "in").RequireThrottle("one").RequireThrottle("all"),
                    "over an attribute" => app.MapGet("/a", Places.Handler).RequireThrottle("all"),
                    "under a group" => app.MapGroup("").RequireThrottle("one").MapGet("/a", () => "in").RequireThrottle("all"),
                    "named" => app.MapGet("/a", () => "in").RequireThrottle("all"),
                    "kept by one" => app.MapGet("/a", () => "in").RequireThrottle(["one"], keepMatching: true),
                    "middleware" => app.UseThrottle(),
                    _ => (object)app,
                };
            });

        Assert.Equal(warning is null ? 0 : 1, app.Log.Lines.Count);
        Assert.All(app.Log.Lines, line => Assert.Contains(warning!, line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Endpoint_ThatNamesARuleWithoutTheServices_IsReportedAtTheStart()
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(One),
            app => app.MapGet("/", () => "in").RequireThrottle("one"),
            new() { ApplicationName = typeof(PlaceTests).Assembly.GetName().Name });

        Assert.Matches("every request will fail: .*call AddThrottleMiddleware", Assert.Single(app.Log.Lines));
    }

    [Fact]
    public async Task Rule_WhoseAttributeIsMisspelled_DrawsAWarning()
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(LimitBy.TokenBucket("all", 9, "1/h", "IP")).AddThrottleMiddleware(), app => app.UseThrottle());

        Assert.Contains("'IP' never matches the attribute 'ip'", Assert.Single(app.Log.Lines), StringComparison.Ordinal);
    }

    private static Task<TemplateApp> StartAsync(Action<IServiceCollection> addThrottle) => TemplateApp.StartAsync(
        services =>
        {
            services.AddControllersWithViews().ConfigureApplicationPartManager(parts =>
            {
                parts.ApplicationParts.Clear();
                parts.FeatureProviders.Add(new Controllers());
            });
            services.AddRazorComponents();
            services.AddSignalR();
            addThrottle(services);
        },
        app =>
        {
            app.UseAntiforgery();
            app.MapControllers();
            app.MapRazorComponents<Places.Root>();
            app.MapHub<Places.WholeHub>("/whole");
            app.MapHub<Places.PartHub>("/part");
            app.MapGet("/handler", Places.Handler);
            app.MapGet("/delegate", new RequestDelegate(Places.Delegate));
            app.MapGet("/lambda", [Throttle("one")] () => "in");
        },
        new() { ApplicationName = typeof(PlaceTests).Assembly.GetName().Name });

    private sealed class Controllers : IApplicationFeatureProvider<ControllerFeature>
    {
        public void PopulateFeature(IEnumerable<ApplicationPart> parts, ControllerFeature feature)
        {
            feature.Controllers.Add(typeof(Places.WholeController).GetTypeInfo());
            feature.Controllers.Add(typeof(Places.PartController).GetTypeInfo());
        }
    }
}
