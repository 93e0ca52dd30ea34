using System.Net;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Templates;

/// <summary>A web API with two schemes for keys, which locks an address out after three wrong ones.</summary>
public sealed class FailedLoginTests
{
    private static readonly string[] Orders =
    [
        "", "throttle", "authentication authorization throttle", "authentication throttle authorization", "routing throttle authentication authorization",
        "throttle routing authentication authorization", "pages authentication authorization throttle", "compression pages guard throttle",
    ];

    // The path, and the header that has the key.
    private static readonly (string, string)[] Sources = [("/first", "First"), ("/second", "Second"), ("/handler", "Own"), ("/guarded", "Own")];

    public static TheoryData<string, string, string, bool> Pipelines()
    {
        var rows = new TheoryData<string, string, string, bool>();
        foreach (var (order, (path, header)) in Orders.SelectMany(order => Sources, (order, source) => (order, source)))
        {
            rows.Add(order, path, header, true);
            if (order.Length > 0)
            {
                rows.Add(order, path, header, false);
            }
        }

        return rows;
    }

    [Theory]
    [MemberData(nameof(Pipelines))]
    [Trait("Category", "Exhaustive")]
    public async Task WrongKeys_WhereverTheyAreDenied_LockOutWithOneAnswerForAllKeys(string order, string path, string header, bool isNamed)
    {
        await using var app = await StartAsync(order, isNamed);

        Assert.Equal("200 200 200 200", await app.StatusesAsync(4, path, header, "right"));
        Assert.Equal("401 401 401 429", await app.StatusesAsync(4, path, header, "wrong"));

        using var wrong = await app.SendAsync(path, header, "wrong");
        using var right = await app.SendAsync(path, header, "right");
        Assert.Equal((HttpStatusCode.TooManyRequests, TimeSpan.FromMinutes(15)), (right.StatusCode, right.Headers.RetryAfter?.Delta));
        Assert.Equal(await ShownAsync(right), await ShownAsync(wrong));
        Assert.Equal("200", await app.StatusesAsync(1, "/open"));
    }

    [Theory]
    [MemberData(nameof(Pipelines))]
    [Trait("Category", "Exhaustive")]
    public async Task Lockout_BesideOtherRules_ShowsNothingOfTheKey(string order, string path, string header, bool isNamed)
    {
        await using var app = await StartAsync(order, isNamed, services => services.AddThrottle(LimitBy.TokenBucket("users", 1, "1/d", "user")));
        await app.StatusesAsync(1, path, header, "right spent");
        await app.StatusesAsync(3, path, header, "wrong");
        var (shown, costs) = (new HashSet<string>(), new HashSet<long>());

        foreach (var key in new[] { "wrong", "right", "right spent" })
        {
            var before = await app.LeftAsync("all");
            using var answer = await app.SendAsync(path, header, key);
            shown.Add(await ShownAsync(answer));
            costs.Add(before - await app.LeftAsync("all"));
        }

        Assert.StartsWith("TooManyRequests 900 ", Assert.Single(shown), StringComparison.Ordinal);
        Assert.Single(costs);
    }

    [Theory]
    [InlineData("/first", "First", true)]
    [InlineData("/second", "Second", true)]
    [InlineData("/second", "Second", false)]
    public async Task WrongKeys_ThatAnotherRuleRefusesBeforeAuthorization_Count(string path, string header, bool isNamed)
    {
        await using var app = await StartAsync("authentication throttle authorization", isNamed);
        await app.Throttle.AcquireAsync(new([("ip", "127.0.0.1")], 1000) { Rule = "all" });

        Assert.Equal(("429 429", 3), (await app.StatusesAsync(2, path, header, "right"), await app.LeftAsync("logins")));
        Assert.Equal(("429 429", 1), (await app.StatusesAsync(2, path, header, "wrong"), await app.LeftAsync("logins")));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("authentication throttle authorization", true)]
    [InlineData("throttle", false)]
    public async Task WrongKeys_InRequestsForAConnectionOfAHub_LockOut(string order, bool isNamed)
    {
        await using var app = await StartAsync(order, isNamed);

        Assert.Equal("404 404 404 404", await app.StatusesAsync(4, "/hub?id=any", "First", "right"));
        Assert.Equal("401 401 401 429", await app.StatusesAsync(4, "/hub?id=any", "First", "wrong"));
        Assert.Equal("429", await app.StatusesAsync(1, "/hub?id=any", "First", "right"));
    }

    [Theory]
    [InlineData("/first", "First")]
    [InlineData("/guarded", "Own")]
    public async Task WrongKeys_InParallel_GetOnlyAsManyDenialsAsTheLimit(string path, string header)
    {
        await using var app = await StartAsync("", isNamed: true);

        var statuses = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => app.StatusesAsync(1, path, header, "wrong")));

        Assert.Equal((3, 27), (statuses.Count(status => status == "401"), statuses.Count(status => status == "429")));
    }

    [Theory]
    [InlineData("pages authentication authorization throttle")]
    [InlineData("redirects authentication authorization throttle")]
    public async Task Lockout_InABrowserOfAnApplicationWithItsOwnErrors_ShowsNothingOfTheKey(string order)
    {
        await using var app = await StartAsync(order, isNamed: true, services => services.AddProblemDetails(
            options => options.CustomizeProblemDetails = problem =>
            {
                problem.ProblemDetails.Extensions.Remove("traceId");
                problem.ProblemDetails.Extensions["signedIn"] = problem.HttpContext.User.Identity?.IsAuthenticated == true;
            }));
        app.Client.DefaultRequestHeaders.Add("Accept", "text/html, */*");
        await app.StatusesAsync(4, "/first", "First", "wrong");

        using var wrong = await app.SendAsync("/first", "First", "wrong");
        using var right = await app.SendAsync("/first", "First", "right");

        Assert.Equal(await ShownAsync(wrong), await ShownAsync(right));
        Assert.Contains("\"signedIn\":false", await right.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Denial_BelowTheLimit_KeepsItsBodyAndCostsNoOtherRule()
    {
        await using var app = await StartAsync("guard throttle", isNamed: false);

        using var denied = await app.SendAsync("/guarded", "Own", "wrong");

        Assert.Equal("The key is wrong.", await denied.Content.ReadAsStringAsync());
        Assert.Equal((2, 1000), (await app.LeftAsync("logins"), await app.LeftAsync("all")));
    }

    [Fact]
    public async Task Request_ThatGoesOnAfterItsStatusWasSet_IsStillLimited()
    {
        await using var app = await StartAsync("presumes throttle", isNamed: true);

        await app.StatusesAsync(1, "/guarded", "Own", "right");

        Assert.Equal((2, 999), (await app.LeftAsync("logins"), await app.LeftAsync("all")));
    }

    [Fact]
    public async Task Denial_ThatAnErrorPageRedirects_Counts()
    {
        await using var app = await StartAsync("redirects authentication authorization", isNamed: true);

        Assert.Equal("302 302 302 429", await app.StatusesAsync(4, "/first", "First", "wrong"));
    }

    [Fact]
    public async Task Denial_WhoseAttributesNeedAUser_Counts()
    {
        await using var app = await StartAsync("", isNamed: true, services => services.AddThrottleMiddleware(
            options => options.Attributes = context => [("plan", context.User.Claims.First().Value)]));

        Assert.Equal("401 401 401 429", await app.StatusesAsync(4, "/first", "First", "wrong"));
    }

    [Theory]
    [InlineData("throttle")]
    [InlineData("authentication throttle authorization")]
    [InlineData("authentication authorization throttle")]
    public async Task User_OfTheSecondScheme_HasABucket(string order)
    {
        await using var app = await StartAsync(order, isNamed: false, services => services.AddThrottle(LimitBy.TokenBucket("users", 2, "1/h", "user")));

        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/second", "Second", "right ada"));
        Assert.Equal("200", await app.StatusesAsync(1, "/second", "Second", "right bob"));
        Assert.Empty(app.Log.Lines);
    }

    [Theory]
    [InlineData("throttle")]
    [InlineData("authentication throttle authorization")]
    [InlineData("authentication authorization throttle")]
    public async Task User_OfAnotherSchemeThanTheEndpoints_IsNotCharged(string order)
    {
        await using var app =
            await StartAsync(order, isNamed: false, services => services.AddThrottle(LimitBy.TokenBucket("users", 2, "1/h", "user")));
        Assert.Equal("200", await app.StatusesAsync(1, "/second", "Second", "right ada"));
        app.Client.DefaultRequestHeaders.Add("First", "right bob");

        Assert.Equal("200 429", await app.StatusesAsync(2, "/second", "Second", "right ada"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/first"));
    }

    [Theory]
    [InlineData("routing throttle authentication authorization", "user", "UseThrottle runs before UseAuthentication")]
    [InlineData("throttle routing authentication authorization", "route", "UseThrottle runs before UseRouting")]
    [InlineData("throttle routing authentication authorization", "host", null)]
    public async Task Middleware_TooEarlyForAnAttributeOfARule_WarnsOnce(string order, string attribute, string? warning)
    {
        await using var app = await StartAsync(order, isNamed: true, services => services.AddThrottle(LimitBy.TokenBucket("late", 9, "1/h", attribute)));

        await app.StatusesAsync(3, "/open");

        Assert.Equal(warning is null ? [] : [warning], app.Log.Lines.Select(line => line.Split(',')[0]));
    }

    private static async Task<string> ShownAsync(HttpResponseMessage answer) =>
        $"{answer.StatusCode} {answer.Headers.RetryAfter} {answer.Headers.WwwAuthenticate} {TestApp.Header(answer, "RateLimit")} "
        + await answer.Content.ReadAsStringAsync();

    private static Task<TemplateApp> StartAsync(string order, bool isNamed, Action<IServiceCollection>? addMore = null) => TemplateApp.StartAsync(
        services =>
        {
            var logins = LimitBy.SlidingLog("logins", 3, "10m", "ip").WithLockout(TimeSpan.FromMinutes(15));
            services.AddThrottle(isNamed ? logins with { OnlyByName = true }
                : logins with { Match = [new("path", ["/hub", .. Sources.Select(source => source.Item1)])] });
            services.AddThrottle(LimitBy.TokenBucket("all", 1000, "1/h", "ip"));
            services.AddThrottleMiddleware(options => options.CountedStatuses["logins"] = [401]);
            services.AddAuthentication("First").AddScheme<AuthenticationSchemeOptions, KeyScheme>("First", null)
                .AddScheme<AuthenticationSchemeOptions, KeyScheme>("Second", null);
            services.AddAuthorization().AddResponseCompression().AddSignalR().AddThrottle();
            addMore?.Invoke(services);
        },
        app =>
        {
            foreach (var name in (order.Contains("guard", StringComparison.Ordinal) ? order : $"{order} guard").Split(' '))
            {
                Use(app, name);
            }

            var api = isNamed ? app.MapGroup("").RequireThrottle(["logins"], keepMatching: true) : app.MapGroup("");
            api.MapGet("/first", () => "in").RequireAuthorization();
            api.MapGet("/second", [Authorize(AuthenticationSchemes = "Second")] () => "in");
            api.MapGet("/handler", (HttpRequest request) => request.Headers["Own"] == "right" ? Results.Ok() : Results.Unauthorized());
            api.MapGet("/guarded", () => "in");
            api.MapHub<EmptyHub>("/hub").RequireAuthorization();
            app.MapGet("/open", () => "in");
            app.MapGet("/error", () => "An error page.");
        });

    private static IApplicationBuilder Use(WebApplication app, string name) => name switch
    {
        "throttle" => app.UseThrottle(),
        "routing" => app.UseRouting(),
        "authentication" => app.UseAuthentication(),
        "authorization" => app.UseAuthorization(),
        "pages" => app.UseStatusCodePagesWithReExecute("/error"),
        "redirects" => app.UseStatusCodePagesWithRedirects("/error"),
        "compression" => app.UseResponseCompression(),
        "presumes" => app.Use((context, next) =>
        {
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return next(context);
        }),
        "guard" => app.Use((context, next) =>
        {
            if (context.Request.Path != "/guarded" || context.Request.Headers["Own"] == "right")
            {
                return next(context);
            }

            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return context.Response.WriteAsync("The key is wrong.");
        }),
        _ => app,
    };

    private sealed class EmptyHub : Microsoft.AspNetCore.SignalR.Hub;
}
