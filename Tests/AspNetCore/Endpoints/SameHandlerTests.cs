using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Requests that run the same handler spend the same limit, and those of other handlers do not.</summary>
public sealed class SameHandlerTests
{
    private const string Shared = "200 200 429 429";

    [Theory]
    [InlineData("/login", true)]
    [InlineData("/identity/login", true)]
    [InlineData("/login", false)]
    [InlineData("/identity/login", false)]
    public async Task PathBase_WithAndWithoutIt_SharesOneBucket(string pattern, bool isBeforeThrottle)
    {
        static void UseBase(WebApplication app)
        {
            app.UseMiddleware<WithService>().Use((context, next) => next(context)).UsePathBase("/identity");
            app.MapGet("/login", () => "in");
            app.MapGet("/admin/login", () => "other");
        }

        await using var app = await StartAsync(
            Twice("path", pattern, "ip", "path"), isBeforeThrottle ? UseBase : null, after: isBeforeThrottle ? null : UseBase);

        Assert.Equal(Shared, await app.AskAsync("/login", "/Identity/Login/", "/identity/login", "/login"));
        Assert.Equal("200 200", await app.AskAsync("/admin/login", "/identity/admin/login"));
        Assert.Empty(app.Log.Lines);
    }

    [Theory]
    [InlineData("/**", "path", "/identity/acme/orders", true)]
    [InlineData("/**", "path", "/identity/acme/orders", false)]
    [InlineData("/{tenant}/**", "tenant", "acme", true)]
    [InlineData("/{tenant}/**", "tenant", "acme", false)]
    [InlineData("/identity/{tenant}/**", "tenant", "acme", true)]
    public async Task PathBase_UnderAWildcard_MakesNoOtherKey(string pattern, string attribute, string key, bool isBeforeThrottle)
    {
        static void UseBase(WebApplication app)
        {
            app.UsePathBase("/identity");
            app.MapGet("/{tenant}/orders", () => "in");
        }

        await using var app = await StartAsync(
            Twice("path", pattern, attribute), isBeforeThrottle ? UseBase : null, after: isBeforeThrottle ? null : UseBase);

        Assert.Equal(Shared, await app.AskAsync("/acme/orders", "/identity/acme/orders", "/IDENTITY/acme/orders/", "/acme/orders"));
        Assert.Equal("200", await app.AskAsync("/identity/other/orders"));
        Assert.Equal(0, (await app.Throttle.InspectAsync("twice", key))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData("path", "/Orders/Details/007", "/orders/details/007")]
    [InlineData("path", "/Account/Login/1", "/account/login/1")]
    [InlineData("route", "/Account/Login", "/{controller=Home}/{action=Index}/{id?}")]
    public async Task Quota_UnderAWrittenKey_GoesOn(string attribute, string path, string written)
    {
        await using var app = await StartAsync(Twice("path", "/**", attribute));
        await app.Throttle.AcquireAsync(new ThrottleRequest(default) { Rule = "twice", Key = written });

        Assert.Equal("200 429", await app.AskAsync(path, path));
    }

    [Theory]
    [InlineData("/{controller=Home}/{action=Index}/{id?}", "200 200 200 200 200 200")]
    [InlineData("/Account/**", "200 200 200 200 200 429")]
    public async Task Route_UnderAnExemption_IsExemptByEitherName(string exempt, string statuses)
    {
        await using var app = await StartAsync(Twice("path", "") with { Match = [Condition.Not("route", exempt)] });

        Assert.Equal(statuses, await app.AskAsync("/Account/Login", "/Account/Login", "/Account/Login", "/", "/", "/"));
    }

    [Fact]
    public async Task Bearer_InAnotherSpelling_MeetsTheSameCondition()
    {
        await using var app = await StartAsync(
            Twice("authorization", "Bearer trial-*", "authorization|hash"), configure: options => options.Headers.Add("Authorization"));

        Assert.Equal("200", await app.StatusesAsync(1, "/", "Authorization", "Bearer trial-1"));
        Assert.Equal("200 429", await app.StatusesAsync(2, "/", "Authorization", "bearer trial-1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PathBase_BehindMiddlewareThatReflectionCannotFollow_IsFound(bool isInBranch)
    {
        await using var app = await StartAsync(Twice("path", "/identity/login"), app =>
        {
            // In a Native AOT program, all middleware hides its successor like this.
            app.Use(next => new Opaque(next.Invoke).InvokeAsync);
            if (isInBranch)
            {
                app.UseWhen(_ => true, branch => branch.UsePathBase("/identity"));
            }
            else
            {
                app.UsePathBase("/identity");
            }

            app.MapGet("/login", () => "in");
        });

        Assert.Equal(Shared, await app.StatusesAsync(4, "/login"));
    }

    [Fact]
    public async Task PathBase_InABranchOfItsOwn_IsFound()
    {
        static void Branch(IApplicationBuilder branch) =>
            branch.UsePathBase("/identity").UseThrottle().Run(context => context.Response.WriteAsync("in"));

        await using var app = await StartAsync(Twice("path", "/identity/login"), app => app.MapWhen(_ => true, Branch));

        Assert.Equal(Shared, await app.AskAsync("/login", "/identity/login", "/login", "/login"));
    }

    [Theory]
    [InlineData("/identity/Home/Privacy", "200 200 200")]
    [InlineData("/Home/Privacy", "200 200 429")]
    public async Task PathBase_UnderAnExemption_NeitherWidensNorEndsIt(string exempt, string statuses)
    {
        var rule = Twice("path", "") with { Match = [Condition.Not("path", exempt)] };
        await using var app = await StartAsync(rule, app => app.UsePathBase("/identity"));

        Assert.Equal(statuses, await app.StatusesAsync(3, "/identity/Home/Privacy"));
    }

    [Theory]
    [InlineData("X-Api-Key", "x-api-key|hash", "K")]
    [InlineData("X-Api-Key", "x-api-key", "K")]
    [InlineData("Authorization", "authorization", "bearer K")]
    [InlineData("Authorization", "authorization|hash", "bearer K")]
    public async Task Header_WithAFurtherLine_HasTheKeyOfItsFirst(string header, string key, string value)
    {
        await using var app = await StartAsync(Twice("path", "/**", key), configure: options => options.Headers.Add(header));

        var statuses = new List<int>();
        foreach (var lines in (string[][])[[value], [value, "1"], [value, "2", "3"], ["other", value]])
        {
            var answer = await RawHttp.SendAsync(app.Address.Port, "GET /", lines.Select(line => $"{header}: {line}").Append("Host: a"));
            statuses.Add(answer.Status);
        }

        Assert.Equal([200, 200, 429, 200], statuses);
    }

    [Fact]
    public async Task Header_WithAPlanInItsLastLine_HasThePlanOfItsFirst()
    {
        var rule = Twice("path", "/**") with { Plans = new("x-plan", [new("closed", new BlockSpec())]) };
        await using var app = await StartAsync(rule, configure: options => options.Headers.Add("X-Plan"));

        var answer = await RawHttp.SendAsync(app.Address.Port, "GET /", ["Host: a", "X-Plan: closed", "X-Plan: other"]);

        Assert.Equal(429, answer.Status);
    }

    [Fact]
    public async Task Header_WithABlockedLastLine_IsRefused()
    {
        var block = Twice("x-api-key", "stolen") with { Limit = new BlockSpec() };
        await using var app = await StartAsync(block, configure: options => options.Headers.Add("X-Api-Key"));

        var answer = await RawHttp.SendAsync(app.Address.Port, "GET /", ["Host: a", "X-Api-Key: other", "X-Api-Key: stolen"]);

        Assert.Equal(429, answer.Status);
    }

    [Fact]
    public async Task StaticAsset_UnderItsOtherNames_SharesOneBucket()
    {
        static void Map(WebApplication app, string route, string? label = null, string? encoding = null)
        {
            var asset = new StaticAssetDescriptor { Route = route, AssetPath = route };
            asset.Properties = label is null ? [] : [new("label", label)];
            asset.ResponseHeaders = encoding is null ? [] : [new("Content-Encoding", encoding)];
            app.MapGet(route, () => "in").WithMetadata(asset);
        }

        await using var app = await StartAsync(Twice("path", "/docs/Price.txt", "path"), app =>
        {
            Map(app, "docs/Price.txt", encoding: "gzip");
            Map(app, "docs/Price.a1.txt", "docs/Price.txt");
            Map(app, "docs/Price.txt.br", encoding: "br");
            Map(app, "docs/Price.a1.txt.gz", "docs/Price.txt.gz", "gzip");
            Map(app, "docs/Other.a1.txt", "docs/Other.txt");
        });

        Assert.Equal(Shared, await app.AskAsync("/docs/Price.a1.txt", "/docs/price.txt.br", "/docs/Price.a1.txt.gz", "/docs/Price.txt"));
        Assert.Equal("200", await app.AskAsync("/docs/Other.a1.txt"));
    }

    [Theory]
    [InlineData("path", "/Account/Login")]
    [InlineData("route", "/account/login/{id?}")]
    public async Task Action_UnderTheDefaultRoute_HasOneLimitOfItsOwn(string attribute, string pattern)
    {
        await using var app = await StartAsync(Twice(attribute, pattern, "ip"));

        Assert.Equal(
            $"{Shared} 200", await app.AskAsync("/Account/Login/1", "/account/login", "/Account/Login/2", "/Account/Login", "/Home/Privacy"));
        Assert.Empty(app.Log.Lines);
    }

    [Fact]
    public async Task Route_AsAKey_TellsActionsApartAndStillMatchesTheirPattern()
    {
        await using var app = await StartAsync(Twice("route", "/{controller=Home}/{action=Index}/{id?}", "ip", "route"));

        Assert.Equal("200 200 200 200 429", await app.AskAsync("/", "/Home/Privacy", "/Account/Login", "/Home/Index", "/Home"));
        Assert.Empty(app.Log.Lines);
    }

    [Fact]
    public async Task Route_InAnotherCase_MatchesAndKeepsItsKey()
    {
        await using var app = await StartAsync(Twice("route", "/api/values", "route"));

        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/api/values"));
        Assert.Equal(0, (await app.Throttle.InspectAsync("twice", "/api/Values"))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task Head_UnderARuleForGet_CountsUnlessItHasItsOwnHandler()
    {
        await using var app = await StartAsync(Twice("method", "GET", "method"), app => app.MapMethods("/probe", ["HEAD"], () => ""));

        Assert.Equal($"{Shared} 200", await app.AskAsync("HEAD /Home/Privacy", "/Home/Privacy", "HEAD /Home/Privacy", "/", "HEAD /probe"));
    }

    [Theory]
    [InlineData("/forward/{**rest}", "200 200 429")]
    [InlineData("/forward/{name}", "200 200 200")]
    public async Task Semicolon_InAPath_EndsASegmentOnlyIfABackendMayReadIt(string route, string statuses)
    {
        await using var app = await StartAsync(Twice("path", "/forward/login"), app => app.MapGet(route, () => "in"));

        Assert.Equal(statuses, await app.StatusesAsync(3, "/forward/login;x"));
    }

    [Theory]
    [InlineData("path", "/Home/Privacy", "/identity/Home/Privacy")]
    [InlineData("path", "/Account/Login", "/Account/Login/1")]
    [InlineData("path", "/Orders/Details/7", "/Orders/Details/007")]
    [InlineData("method", "GET", "HEAD /")]
    [InlineData("route", "/Account/**", "/Account/Login")]
    public async Task ExactSpellings_MatchOnlyWhatTheRequestHas(string attribute, string pattern, string request)
    {
        await using var app =
            await StartAsync(Twice(attribute, pattern), app => app.UsePathBase("/identity"), options => options.ExactSpellings = true);

        Assert.Equal("200 200 200", await app.AskAsync(request, request, request));
    }

    /// <summary>ASP.NET Core wraps middleware with a parameter in a closure.</summary>
    public sealed class WithService(RequestDelegate next)
    {
        public Task InvokeAsync(HttpContext context, ILoggerFactory logs) => logs is null ? Task.CompletedTask : next(context);
    }

    private sealed class Opaque(Func<HttpContext, Task> next)
    {
        public Task InvokeAsync(HttpContext context) => next(context);
    }
}
