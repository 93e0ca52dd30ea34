using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Templates;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A mistake in the setup is named once, with its fix. The same setup without it logs no warning.</summary>
public sealed class SetupWarningTests
{
    [Theory]
    [InlineData("nothing", "10.0.0.9", "10.0.0.9 forwards requests, but is not trusted")]
    [InlineData("nothing", "203.0.113.9", "TrustedProxies.Parse(\"203.0.113.9\")")]
    [InlineData("others", "10.0.0.9", "add it to options.Proxies")]
    [InlineData("others", "203.0.113.9", null)]
    [InlineData("proxies", "10.0.0.9", null)]
    [InlineData("framework", "127.0.0.1", null)]
    [InlineData("own address", "10.0.0.9", null)]
    public async Task ForwardedHeader_FromAProxyThatIsNotTrusted_IsNamed(string setup, string caller, string? warning)
    {
        await using var app = await StartAsync(
            Twice("path", "/**", "ip"),
            app =>
            {
                app.Use((context, next) =>
                {
                    context.Connection.RemoteIpAddress = IPAddress.Parse(caller);
                    return next(context);
                });
                _ = setup == "framework" ? app.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.XForwardedFor }) : app;
            },
            options =>
            {
                options.Proxies = setup switch
                {
                    "proxies" => TrustedProxies.Parse("10.0.0.0/8"),
                    "others" => TrustedProxies.Loopback,
                    _ => options.Proxies,
                };
                options.Attributes = setup == "own address" ? _ => [("ip", "192.0.2.1")] : null;
            });

        await app.StatusesAsync(3, "/", "X-Forwarded-For", "198.51.100.1, 192.0.2.1");

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData(
        "x-api-key|hash", "nothing", "they lack the attribute 'x-api-key'; for a header call options.Headers.Add(\"x-api-key\")")]
    [InlineData("x-api-key|hash", "header", null)]
    [InlineData("tenant", "nothing", "The rule 'twice' limits none of these requests, because they lack the attribute 'tenant'")]
    [InlineData("tenant", "code", "Did you mean 'Tenant'?")]
    [InlineData("Tenant", "code", null)]
    [InlineData("plan", "code", null)]
    [InlineData("region", "code", "they lack the attribute 'region'")]
    [InlineData("user", "nothing", "add authentication, or set options.User")]
    [InlineData("user", "authentication", null)]
    [InlineData("user-agent", "nothing", null)]
    [InlineData("action", "nothing", null)]
    public async Task Attribute_ThatNoRequestHas_IsNamed(string key, string setup, string? warning)
    {
        await using var app = await StartAsync(
            Twice("path", "/api/{action}", key),
            configure: options =>
            {
                options.Headers.Add(setup == "header" ? "X-Api-Key" : "X-Other");
                options.Attributes = setup == "code" ? _ => [("Tenant", "acme"), ("plan", null!)] : null;
            },
            addServices: services => _ = setup == "authentication" ? services.AddAuthentication().AddCookie() : null);

        await app.StatusesAsync(101, "/api/values");

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("user", "client_id", "they have no 'user'")]
    [InlineData("user", "sub", null)]
    [InlineData("ip", "client_id", null)]
    public async Task User_ThatNoAuthenticatedRequestHas_IsNamed(string key, string claim, string? warning)
    {
        await using var app = await StartAsync(
            Twice("path", "/**", key),
            app => app.Use((context, next) =>
            {
                context.User = new(new ClaimsIdentity([new(claim, "ada")], "Token"));
                return next(context);
            }),
            addServices: services => services.AddAuthentication().AddCookie());

        await app.StatusesAsync(101, "/");

        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Attribute_OfANamedRuleThatNoRequestHas_IsNamedAtTheFirstRequest()
    {
        var rule = LimitBy.SlidingLog("named", 2, "1h", "tenant") with { OnlyByName = true };
        await using var app = await StartAsync(rule, app => app.MapGet("/named", () => "in").RequireThrottle("named"));

        await app.AskAsync("/");
        app.AssertLogged(null);
        await app.AskAsync("/named");
        app.AssertLogged("The rule 'named' counts these requests together");
    }

    [Fact]
    public async Task Attribute_OfARuleThatOtherCodeMayAsk_IsNamedOnceWithoutAWarning()
    {
        using var all = new LoggedWarnings { Level = LogLevel.Information };
        await using var app = await TemplateApp.StartAsync(
            services => services.AddSingleton<ILoggerProvider>(all)
                .AddThrottle(Twice("path", "/**"), LimitBy.SlidingLog("jobs", 2, "1h", "tenant")).AddThrottleMiddleware(),
            app => app.UseThrottle(),
            new() { ApplicationName = typeof(SetupWarningTests).Assembly.GetName().Name });

        await app.StatusesAsync(3, "/");

        Assert.False(app.Log.Contains("'jobs'"));
        var line = Assert.Single(all.Lines, line => line.StartsWith("The rule 'jobs'", StringComparison.Ordinal));
        Assert.Contains("they lack the attribute 'tenant'. If it is meant for them: for a header call", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pattern_WithoutTheParameterOfTheKey_IsNamedAtItsFirstRequest()
    {
        var rule = Twice("path", "", "id") with { Match = [new("path", ["/Orders/Show/{id}", "/Orders/Show"])] };
        await using var app = await StartAsync(rule);

        await app.AskAsync("/Orders/Show/7");
        app.AssertLogged(null);
        await app.AskAsync("/Orders/Show");
        app.AssertLogged("they lack the attribute 'id'");
    }

    [Fact]
    public async Task Rule_ThatAnEditMakesPartial_IsNamedOnceAtTheNextRequest()
    {
        IRules? rules = null;
        await using var app = await StartAsync(Twice("path", "/**"), app => rules = app.Services.GetRequiredService<IRules>());

        await rules!.ReplaceAsync([Twice("path", "/Home/Index")]);
        await app.StatusesAsync(2, "/");

        app.AssertLogged("but not '/Home' or '/'");
    }

    [Fact]
    public void Application_WhoseCodeAsksNoThrottle_IsToldFromOneThatDoes()
    {
        _ = System.Reflection.Assembly.Load("Throttle.Samples.Middleware");

        Assert.False(AttributeUses.MayUse([typeof(IThrottle)], "Throttle.Samples.Middleware"));
        Assert.True(AttributeUses.MayUse([typeof(IThrottle)], typeof(SetupWarningTests).Assembly.GetName().Name));
    }

    [Theory]
    [InlineData("path", "/Orders/Details", "it matches '/Orders/Details', but not '/Orders/Details/{id}'")]
    [InlineData("path", "/Orders/Details/**", null)]
    [InlineData("path", "/Orders/Details/{id}", "but not '/Orders/Details'")]
    [InlineData("path", "/Orders/Details/{id}", "or bind the value with [FromRoute]")]
    [InlineData("path", "/Orders/Show/{id}", null)]
    [InlineData("path", "/Orders/Show/7", null)]
    [InlineData("path", "/Orders/Show/007", "names the value '007' of '/Orders/Show/{id?}', and misses its other spellings. Write '7'")]
    [InlineData("path", "/catalog/time/10:00", "Write '10:00:00'")]
    [InlineData("path", "/Catalog/Price/9.90/**", "Write '9.9'")]
    [InlineData("path", "/Catalog/Day/1", "Write 'Monday'")]
    [InlineData("path", "/Catalog/Day/monday", null)]
    [InlineData("path", "/Catalog/Price/0*", null)]
    [InlineData("path", "/Home/Index", "but not '/Home' or '/'")]
    [InlineData("path", "\\/Home/Index", null)]
    [InlineData("path", "/signin", "but not '/logon'")]
    [InlineData("path", "/**", null)]
    [InlineData("path", "/goods/7", "it matches '/goods/{id}', but not '/articles/{id}'")]
    [InlineData("path", "/goods/export", null)]
    [InlineData("path", "/pages/7", null)]
    [InlineData("path", "/pages/{id}", null)]
    [InlineData("path", "/item/7", "takes it from a form first")]
    [InlineData("path", "/rest/v1/dual", "it matches '/rest/v{version}/dual', but not '/rest/dual'")]
    [InlineData("path", "/rest/v1/**", "but not '/rest/dual'")]
    [InlineData("path", "/rest/**", null)]
    [InlineData("route", "/Account/Login", "which no endpoint has; write '/Account/Login/{id?}'")]
    [InlineData("route", "/api/value", "write '/api/Values'")]
    [InlineData("route", "/api/**", null)]
    [InlineData("route", "/signin", "it matches '/signin', but not '/logon'. Add these patterns to its route")]
    [InlineData("route", "/*n", null)]
    [InlineData("route", "/Home/Index/{id?}", null)]
    public async Task Rule_ThatMissesPathsOfItsEndpoint_IsNamedAtTheStart(string attribute, string pattern, string? warning)
    {
        await using var app = await StartAsync(Twice(attribute, pattern));

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData(ConditionKind.Matches, "Admin", null)]
    [InlineData(ConditionKind.Matches, "Home", "it matches '/Home/Index', but not '/'")]
    [InlineData(ConditionKind.Not, "Home", null)]
    public async Task Rule_WithAConditionOnAParameter_IsComparedWithIt(ConditionKind kind, string value, string? warning)
    {
        var ofPart = new Condition("part", value) { Kind = kind };
        await using var app = await StartAsync(Twice("path", "") with { Match = [new("path", "/{part}/**"), ofPart] });

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("/api/**")]
    [InlineData("/pricing")]
    [InlineData("/api/Orders/**")]
    [InlineData("/**/Orders/Show/{id}")]
    [InlineData("/t/{tenant}/**")]
    public async Task Rule_WhoseFirstSegmentIsNoCulture_LogsNothing(string pattern)
    {
        await using var app = await StartAsync(
            Twice("path", pattern), app => app.MapControllerRoute("local", "{culture:length(2)}/{controller=Home}/{action=Index}/{id?}"));

        app.AssertLogged(null);
    }

    [Theory]
    [InlineData("/en/Account/Login", "it matches '/{culture}/Account/Login', but not '/Account/Login'")]
    [InlineData("/pt-BR/Account/**", "but not '/Account/Login'")]
    [InlineData("/*/Orders/Show/7", "it matches '/{culture}/Orders/Show/{id}', but not '/Orders/Show/{id}'")]
    [InlineData("/en/**", null)]
    [InlineData("/**/Orders/Show/7", null)]
    public async Task Rule_ThatNamesAValueUnderACulture_IsComparedWithTheOtherRoutes(string pattern, string? warning)
    {
        await using var app = await StartAsync(
            Twice("path", pattern), app => app.MapControllerRoute("local", "{culture}/{controller=Home}/{action=Index}/{id?}"));

        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Rule_ForATrustedPrefixAsItsTenant_LogsNothing()
    {
        await using var app = await StartAsync(Twice("path", "/{tenant}/**"), configure: options => options.TrustsForwardedPrefix = true);

        app.AssertLogged(null);
    }

    [Theory]
    [InlineData("plan", "which no endpoint has; write '/Account/Login/{id?}'")]
    [InlineData("route", null)]
    public async Task Route_ThatNoEndpointHasBesideCodeForAttributes_IsNamedAtTheFirstRequest(string attribute, string? warning)
    {
        await using var app = await StartAsync(
            Twice("route", "/Account/Login"), configure: options => options.Attributes = _ => [(attribute, "/Account/Login")]);

        await app.StatusesAsync(2, "/Home/Privacy");

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("0f8fad5bd9cb469fa16570867728950e", "Write '0f8fad5b-d9cb-469f-a165-70867728950e'")]
    [InlineData("0F8FAD5B-D9CB-469F-A165-70867728950E", null)]
    [InlineData("pro", null)]
    public async Task Plan_InASpellingThatNoKeyHas_IsNamedAtTheStart(string plan, string? warning)
    {
        var rule = Twice("path", "/Catalog/Edit/{customer}", "customer");
        await using var app = await StartAsync(rule with { Plans = new("customer", [new(plan, rule.Limit)]) });

        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Parameter_InAnotherCase_IsNamedAtTheStart()
    {
        await using var app = await StartAsync(Twice("path", "") with { Match = [new("path", "/t/{id}"), Condition.Not("Id", "7")] });

        app.AssertLogged("the name 'Id' never matches the attribute 'id' of its path");
    }

    [Fact]
    public async Task Rule_ThatNamesAValueInEachRoute_LogsNothing()
    {
        await using var app = await StartAsync(Twice("path", "") with { Match = [new("path", ["/goods/7", "/articles/7"])] });

        app.AssertLogged(null);
    }

    [Theory]
    [InlineData("/raw", "covers the endpoint 'Map(\"/raw\")' only in part: it matches '/raw', but not '/raw/**'")]
    [InlineData("/outer/inner", "but not '/outer/inner/**'")]
    [InlineData("/raw/**", null)]
    [InlineData("/raw/x", null)]
    [InlineData("/outer", null)]
    [InlineData("/routed", null)]
    public async Task Rule_ForOnlyTheRootOfABranch_IsNamedAtTheStart(string pattern, string? warning)
    {
        static void Answer(IApplicationBuilder branch) => branch.Run(_ => Task.CompletedTask);

        await using var app = await StartAsync(Twice("path", pattern), after: app => app
            .Map("/raw", Answer)
            .Map("/outer", outer => outer.Map("/inner", Answer))
            .Map("/routed", branch => branch.UseRouting().UseEndpoints(endpoints => endpoints.MapGet("/", () => "in"))));

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("/early/**", "names paths of Map(\"/early\"), which comes before UseThrottle")]
    [InlineData("/Early/login", "names paths of Map(\"/early\")")]
    [InlineData("/earlybird", null)]
    [InlineData("/own/**", null)]
    [InlineData("/late/**", null)]
    [InlineData("/**", null)]
    public async Task Rule_ForABranchBeforeTheMiddleware_IsNamedAtTheStart(string pattern, string? warning)
    {
        static void Answer(IApplicationBuilder branch) => branch.Run(_ => Task.CompletedTask);

        await using var app = await StartAsync(
            Twice("path", pattern),
            app => app.Map("/early", Answer).Map("/own", branch => Answer(branch.UseThrottle())),
            after: app => app.Map("/late", Answer));

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData(false, "Use DisableThrottle")]
    [InlineData(true, null)]
    public async Task DisableRateLimiting_WithoutTheLimiterOfDotNet_IsNamedAtTheStart(bool hasLimiter, string? warning)
    {
        await using var app = await StartAsync(
            Twice("path", "/**"),
            app =>
            {
                app.MapGet("/health", () => "ok").DisableRateLimiting();
                app.MapGet("/ready", () => "ok").DisableRateLimiting().DisableThrottle();
            },
            addServices: services => _ = hasLimiter ? services.AddRateLimiter(_ => { }) : null);

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData(false, 0, "The queue 'mail' also limits ordinary requests")]
    [InlineData(true, 0, null)]
    [InlineData(false, 5, null)]
    public async Task Queue_ThatMatchesRequestsWhichCannotWait_IsNamed(bool onlyByName, int waitSeconds, string? warning)
    {
        var queue = LimitBy.Queue("mail", capacity: 10, drain: "1/s", "ip") with { OnlyByName = onlyByName };
        await using var app = await StartAsync(queue, configure: options => options.MaxWait = TimeSpan.FromSeconds(waitSeconds));

        await app.AskAsync("/");

        app.AssertLogged(warning);
    }

    [Theory]
    [InlineData("/Account/Login", "UseRouting")]
    [InlineData("/shop/Account/Login", "UsePathBase")]
    public async Task Middleware_TooEarlyToKnowOtherPaths_IsNamed(string path, string method)
    {
        await using var app = await StartAsync(
            Twice("path", "/Account/Login"), after: app => _ = method == "UseRouting" ? app.UseRouting() : app.UsePathBase("/shop"));

        await app.StatusesAsync(2, path);

        app.AssertLogged($"UseThrottle runs before {method}, so rules miss other paths");
    }
}
