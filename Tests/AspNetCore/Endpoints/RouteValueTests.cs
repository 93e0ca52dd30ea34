using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>Route values that a handler cannot tell apart have one key, one plan and one exemption.</summary>
public sealed class RouteValueTests
{
    private const string Shared = "200 200 429 429";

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
    [InlineData("/-", "/Catalog/Date/2026-03-04", "/Catalog/Date/2026-03-04T00:00:01", "/Catalog/Date/2026-3-4", "/Catalog/Date/2026-3-5")]
    [InlineData("/-", "/Catalog/Time/13:00", "/Catalog/Time/13:00:00", "/Catalog/Time/1:00%20PM", "/Catalog/Time/13:00:01")]
    [InlineData("/-", "/Catalog/Span/1:0", "/Catalog/Span/01:00", "/Catalog/Span/0.1:0:0", "/Catalog/Span/1")]
    [InlineData("/-", "/Catalog/Ratio/1.5", "/Catalog/Ratio/1.500000000000000000001", "/Catalog/Ratio/15e-1", "/Catalog/Ratio/1.51")]
    [InlineData("/-", "/Catalog/Ratio/1e40", "/Catalog/Ratio/10e39", "/Catalog/Ratio/1.0e40", "/Catalog/Ratio/1e41")]
    [InlineData("/-", "/Catalog/Create", "/Catalog/Create/1", "/Catalog/Create/2", "/Home/Privacy")]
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
        await using var app = await StartAsync(Twice("path", "/Orders/Named/{id}", "id"));

        Assert.Equal("200 200 429", await app.StatusesAsync(3, $"/Orders/Named?id={value}"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, $"/Orders/Named?id={new string('/', 4_000)}{value}"));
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

    [Theory]
    [InlineData("Privacy", "/Home/Privacy", "/home/privacy", "/HOME/PRIVACY")]
    [InlineData("privacy", "/Home/Privacy", "/home/privacy", "/HOME/PRIVACY")]
    [InlineData("Values", "/api/Values", "/api/values", "/api/VALUES")]
    [InlineData("monday", "/day/Monday", "/day/1", "/day/01")]
    [InlineData(
        "0F8FAD5B-D9CB-469F-A165-70867728950E",
        "/g/0F8FAD5B-D9CB-469F-A165-70867728950E",
        "/g/0f8fad5b-d9cb-469f-a165-70867728950e",
        "/g/0f8fad5bd9cb469fa16570867728950e")]
    public async Task Plan_ForAValueWhoseCaseTheHandlerCannotSee_HoldsInAnyCase(string plan, string first, string second, string third)
    {
        var cases = new[] { (LimitBy.SlidingLog("one", 1, "1h").Limit, "200 429 429"), (new UnlimitedSpec(), "200 200 200") };
        foreach (var (limit, statuses) in cases)
        {
            var rule = Twice("path", "/*/{part}", "part") with { Plans = new("part", [new(plan, limit)]) };
            await using var app = await StartAsync(rule, app =>
            {
                app.MapGet("/day/{day}", ([FromRoute] DayOfWeek day) => "in");
                app.MapGet("/g/{id:guid}", () => "in");
            });

            Assert.Equal(statuses, await app.AskAsync(first, second, third));
        }
    }

    [Theory]
    [InlineData("/Export")]
    [InlineData("/export/")]
    [InlineData("/export")]
    public async Task Plan_ByThePath_HoldsInAnySpelling(string plan)
    {
        var cases = new[] { (LimitBy.SlidingLog("one", 1, "1h").Limit, "200 429 429"), (new UnlimitedSpec(), "200 200 200") };
        foreach (var (limit, statuses) in cases)
        {
            var rule = Twice("path", "/**", "path") with { Plans = new("path", [new(plan, limit)]) };
            await using var app = await StartAsync(rule, app => app.MapGet("/export", () => "in"));

            Assert.Equal(statuses, await app.AskAsync("/EXPORT", "/export", "/Export/"));
            Assert.Equal("200 200 429", await app.StatusesAsync(3, "/Account/Login"));
        }
    }

    [Theory]
    [InlineData("Privacy", "privacy", "/Home/Privacy")]
    [InlineData("0F8FAD5B-D9CB-469F-A165-70867728950E", "0f8fad5b-d9cb-469f-a165-70867728950e", "/g/0F8FAD5BD9CB469FA16570867728950E")]
    public async Task Plan_InAnotherCase_KeepsTheKeyAndItsUse(string plan, string key, string path)
    {
        var rule = Twice("path", "/*/{part}", "part");
        await using var app = await StartAsync(rule, app => app.MapGet("/g/{id:guid}", () => "in"));
        Assert.Equal("200 200", await app.StatusesAsync(2, path));

        await app.Rules.ReplaceAsync([rule with { Plans = new("part", [new(plan, LimitBy.SlidingLog("three", 3, "1h").Limit)]) }]);

        Assert.Equal("200 429", await app.StatusesAsync(2, path));
        Assert.Equal(0, (await app.Throttle.InspectAsync("twice", key))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData("/Catalog/List", "1")]
    [InlineData("/Catalog/Day", "Friday")]
    [InlineData("/Catalog/Color", "Black")]
    [InlineData("/Catalog/Price", "0")]
    [InlineData("/Catalog/Paged", "4")]
    [InlineData("/Archive/Tag", "all")]
    [InlineData("/list", "3")]
    public async Task Value_ThatThePathLacks_CountsAsTheHandlersDefault(string path, string value)
    {
        foreach (var rule in new[] { Twice("path", $"{path}/{value}"), Twice("path", $"{path}/{{id}}", "id") })
        {
            await using var app = await StartAsync(rule, app => app.MapGet("/list/{id?}", (int id = 3) => $"{id}"));

            Assert.Equal($"{Shared} 200", await app.AskAsync(path, $"{path}/{value}", $"{path}/", $"{path}/{value}", $"{path}/2"));
        }
    }

    [Theory]
    [InlineData("/profile/{id}", "200 200 200", "but not '/profile'")]
    [InlineData("/profile/Production", "200 200 200", "but not '/profile'")]
    [InlineData("/profile/{id} /profile", "200 200 429", null)]
    public async Task Default_ThatTheApplicationComputes_IsNamedAndNeverGuessed(string patterns, string statuses, string? warning)
    {
        await using var app = await StartAsync(Twice("path", "") with { Match = [new("path", [.. patterns.Split(' ')])] });

        Assert.Equal(statuses, await app.StatusesAsync(3, "/profile"));
        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Default_ThatTheApplicationComputes_SpendsNoOtherValuesLimit()
    {
        await using var app = await StartAsync(Twice("path", "/report/{year}", "year"));

        Assert.Equal("200 200 200 200 429", await app.AskAsync("/report", "/report", "/report/0", "/report/0", "/report/0"));
        app.AssertLogged("but not '/report'. Add these patterns to its path and use a key that they have");
    }

    [Fact]
    public async Task Plan_ForAValueBesideTheTextOfARoute_KeepsItsCase()
    {
        var plans = new Plans("code", [new("aB", new UnlimitedSpec())]);
        await using var app =
            await StartAsync(Twice("path", "/Go/{code}", "code") with { Plans = plans }, app => app.MapGet("/Go/{code}", () => "in"));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/go/aB"));
        Assert.Equal("200 200 429 200", await app.AskAsync("/Go/ab", "/go/ab", "/GO/ab", "/go/Ab"));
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
}
