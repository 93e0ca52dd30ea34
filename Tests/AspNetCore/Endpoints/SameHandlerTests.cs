using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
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
    [InlineData("/orders/{id:int}/verify", "/orders/7/verify", "/orders/007/verify", "/orders/+7/verify", "/orders/8/verify")]
    [InlineData("/files/n{id:long}.{type?}", "/files/n7", "/files/n07", "/files/n+7", "/files/n7.txt")]
    [InlineData("/p/{id:decimal}", "/p/7.5", "/p/7.50", "/p/+07.5", "/p/75")]
    [InlineData("/d/{id:datetime}", "/d/2026-01-02", "/d/2026-1-2", "/d/2026-01-02T00:00", "/d/2026-01-03")]
    [InlineData(
        "/g/{id:guid}",
        "/g/0f8fad5b-d9cb-469f-a165-70867728950e",
        "/g/0F8FAD5BD9CB469FA16570867728950E",
        "/g/(0f8fad5b-d9cb-469f-a165-70867728950e)",
        "/g/1f8fad5b-d9cb-469f-a165-70867728950e")]
    [InlineData("/typed/{number}/x", "/typed/7/x", "/typed/007/x", "/typed/%207/x", "/typed/70/x")]
    [InlineData("/unused/{number}", "/Orders/Details/7", "/Orders/Details/0x7", "/orders/details/07/", "/Orders/Details/8")]
    [InlineData("/unused/{number}", "/Orders/Find?id=7", "/Orders/Find/1?id=7", "/Orders/Find/2?id=7", "/Home/Privacy")]
    [InlineData("/unused/{number}", "/Account/Login", "/Account/Login/1", "/Account/Login/2", "/Home/Privacy")]
    public async Task TypedValue_InAnySpelling_IsOneKey(string route, string plain, string second, string third, string other)
    {
        Delegate handler =
            route.Contains("{number}", StringComparison.Ordinal) ? ([FromRoute(Name = "number")] int n) => $"{n}" : () => "in";
        await using var app = await StartAsync(Twice("path", "/**", "path"), app => app.MapGet(route, handler));

        Assert.Equal($"{Shared} 200", await app.AskAsync(second, plain, third, plain, other));
    }

    [Theory]
    [InlineData("/api/v1/orders")]
    [InlineData("/api/v1.0/**")]
    [InlineData("/**")]
    public async Task ApiVersion_InAnySpelling_IsOneKey(string pattern)
    {
        await using var app =
            await StartAsync(Twice("path", pattern, "path"), app => app.MapGet("/api/v{version:apiVersion}/orders", () => "in"));

        Assert.Equal(Shared, await app.AskAsync("/api/v1/orders", "/api/v1.0/orders", "/api/v01/orders", "/api/v001.00/orders"));
        Assert.Equal("200 200 200", await app.AskAsync("/api/v1.1/orders", "/api/v1.10/orders", "/api/v1.0-beta/orders"));
    }

    [Theory]
    [InlineData("/list/1/10", "path")]
    [InlineData("/list/{page}/{size}", "page")]
    [InlineData("/**", "path")]
    public async Task DefaultValue_WrittenOrLeftOut_IsOneKey(string pattern, string key)
    {
        await using var app = await StartAsync(Twice("path", pattern, key), app => app.MapGet("/list/{page:int=1}/{size=10}", () => "in"));

        Assert.Equal($"{Shared} 200", await app.AskAsync("/list", "/list/01/", "/list/1/10", "/list/", "/list/2"));
        Assert.Empty(app.Log.Lines);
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
    public async Task Header_WithABlockedLastLine_IsRefused()
    {
        var block = Twice("x-api-key", "stolen") with { Limit = new BlockSpec() };
        await using var app = await StartAsync(block, configure: options => options.Headers.Add("X-Api-Key"));

        var answer = await RawHttp.SendAsync(app.Address.Port, "GET /", ["Host: a", "X-Api-Key: other", "X-Api-Key: stolen"]);

        Assert.Equal(429, answer.Status);
    }

    [Theory]
    [InlineData("/Orders/Details/7", "ip")]
    [InlineData("/Orders/Details/{id}", "id")]
    [InlineData("/Orders/Details/{id}", "path")]
    [InlineData("/Orders/Details /Orders/Details/{id}", "id")]
    public async Task Value_InThePathOrInTheQuery_IsOneKey(string patterns, string key)
    {
        await using var app = await StartAsync(Twice("path", "", key) with { Match = [new("path", [.. patterns.Split(' ')])] });

        Assert.Equal(
            Shared,
            await app.AskAsync("/Orders/Details?id=7", "/Orders/Details/7?id=8", "/orders/details/?ID=007&id=8", "/Orders/Details/7"));
        Assert.Equal("200 200", await app.AskAsync("/Orders/Details?id=8", "/Orders/Details?id=.."));
    }

    [Theory]
    [InlineData("a/b")]
    [InlineData("..")]
    [InlineData(".")]
    public async Task Value_ThatNoPathCouldSpell_StillCounts(string value)
    {
        await using var app = await StartAsync(Twice("path", "/Orders/Details/{id}", "id"));

        Assert.Equal("200 200 429", await app.StatusesAsync(3, $"/Orders/Details?id={value}"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, $"/Orders/Details?id={new string('/', 4_000)}{value}"));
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

    [Fact]
    public async Task Value_InTheQueryUnderARuleForTheBarePath_CountsOnlyThere()
    {
        await using var app = await StartAsync(Twice("path", "/**", "path"));

        Assert.Equal("200 200 429", await app.AskAsync("/Orders/Details", "/Orders/Details?id=7", "/Orders/Details?id=8"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/Orders/Details/7"));
    }

    [Fact]
    public async Task Value_InAQueryThatTheHandlerDoesNotRead_IsNotCounted()
    {
        await using var app = await StartAsync(Twice("path", "/pages/7"));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/pages?id=7"));
    }

    [Theory]
    [InlineData("/{a}/{part}", "/Home/Privacy", "/home/privacy", "/HOME/PRIVACY")]
    [InlineData("/rest/{part}/**", "/rest/v1/dual", "/rest/V1/dual", "/REST/V1/Dual")]
    [InlineData("/api/{part}", "/api/values", "/api/Values", "/api/VALUES")]
    [InlineData("/f/{part}", "/f/aB.txt", "/f/aB.TXT", "/F/aB.Txt")]
    public async Task Parameter_WithTheTextOfARoute_IsOneKeyInAnyCase(string pattern, string first, string second, string third)
    {
        await using var app = await StartAsync(Twice("path", pattern, "part"), app => app.MapGet("/f/{name}.txt", () => "in"));

        Assert.Equal($"{Shared} 200", await app.AskAsync(first, second, third, first, "/f/Ab.txt"));
    }

    [Theory]
    [InlineData("values")]
    [InlineData("Values")]
    public async Task Condition_OnAParameter_LimitsInAnyCase(string value)
    {
        var rule = Twice("path", "") with { Match = [new("path", "/api/{part}"), new("part", value)] };
        await using var app = await StartAsync(rule);

        Assert.Equal($"{Shared} 200", await app.AskAsync("/api/Values", "/api/VALUES", "/api/values", "/api/vaLues", "/rest/dual"));
    }

    [Theory]
    [InlineData("Privacy", "/Home/Privacy")]
    [InlineData("privacy", "/Home/Privacy")]
    [InlineData("privacy", "/HOME/PRIVACY")]
    public async Task Exemption_OfTheTextOfARoute_HoldsInLowerCaseOrAsTheClientWritesIt(string exempt, string path)
    {
        var general = Twice("path", "/Home/{part}");
        var exception = general with { Id = "free", Match = [.. general.Match, new("part", exempt)], InsteadOf = [general.Id] };
        Rule[][] forms =
        [
            [general with { Match = [.. general.Match, Condition.Not("part", exempt)] }],
            [general, exception with { Limit = new UnlimitedSpec() }],
        ];
        foreach (var rules in forms)
        {
            await using var app = await StartAsync(general);
            await app.Rules.ReplaceAsync(rules);

            Assert.Equal("200 200 200", await app.StatusesAsync(3, path));
        }
    }

    [Theory]
    [InlineData("id|lower", "/goods/BAD", "429 429 429")]
    [InlineData("ip", "/goods/Bad", "429 429 429")]
    [InlineData("id", "/goods/BAD", "200 200 429")]
    [InlineData("id|lower", "/goods/FREE", "200 200 429")]
    [InlineData("id|lower", "/goods/free", "200 200 200")]
    [InlineData("ip", "/goods/Export", "429 429 429")]
    public async Task Plan_ByAParameter_HoldsInAnyCaseUnlessTheKeyKeepsIt(string key, string path, string statuses)
    {
        var plans = new Plans("id", [new("bad", new BlockSpec()), new("Export", new BlockSpec()), new("free", new UnlimitedSpec())]);
        await using var app = await StartAsync(Twice("path", "/goods/{id}", key) with { Plans = plans });

        Assert.Equal(statuses, await app.StatusesAsync(3, path));
    }

    [Fact]
    public async Task Exemption_OfAParameter_KeepsItsCase()
    {
        var general = Twice("path", "/goods/{id}");
        var exception = general with { Id = "free", Match = [.. general.Match, new("id", "aB")], InsteadOf = [general.Id] };
        Rule[][] forms =
        [
            [general with { Match = [.. general.Match, Condition.Not("id", "aB")] }],
            [general, exception with { Limit = new UnlimitedSpec() }],
        ];
        foreach (var rules in forms)
        {
            await using var app = await StartAsync(general);
            await app.Rules.ReplaceAsync(rules);

            Assert.Equal("200 200 429 200", await app.AskAsync("/goods/Ab", "/goods/ab", "/goods/AB", "/GOODS/aB"));
        }
    }

    [Fact]
    public async Task Parameter_OfARulesPath_KeepsItsCaseAndOneSpellingOfANumber()
    {
        await using var app =
            await StartAsync(Twice("path", "/S/{code}/{n}", "code", "n"), app => app.MapGet("/s/{code}/{n:int}", () => "in"));

        Assert.Equal($"{Shared} 200 200", await app.AskAsync("/s/aB/7", "/S/aB/07/", "/s/aB/7", "/s/aB/+7", "/s/Ab/7", "/s/ab/7"));
        Assert.Equal(0, (await app.Throttle.InspectAsync("twice", "aB|7"))!.Value.Limiter.Remaining);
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
