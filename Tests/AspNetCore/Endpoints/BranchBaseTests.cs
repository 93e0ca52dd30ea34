using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A path base is optional for the requests that pass its <c>UsePathBase</c>, wherever that stands, and for no others.</summary>
public sealed class BranchBaseTests
{
    private const string Shared = "200 200 429 429";

    [Theory]
    [InlineData("/api/login", true)]
    [InlineData("/api/login", false)]
    [InlineData("/api/v1/login", true)]
    [InlineData("/api/v1/login", false)]
    [InlineData("/shop/api/login", true)]
    [InlineData("/shop/api/login", false)]
    [InlineData("/shop/api/v1/login", true)]
    [InlineData("/shop/api/v1/login", false)]
    [InlineData("/**", true)]
    [InlineData("/**", false)]
    public async Task Base_InsideAndOutsideMap_SharesOneBucket(string pattern, bool isThrottleInside)
    {
        void Branch(IApplicationBuilder branch)
        {
            branch.UsePathBase("/v1");
            if (isThrottleInside)
            {
                branch.UseThrottle();
            }

            branch.Run(AnswerAsync);
        }

        void Build(WebApplication app) => app.UsePathBase("/shop").Map("/api", Branch);

        await using var app = await StartAsync(
            Twice("path", pattern, "path"), isThrottleInside ? Build : null, after: isThrottleInside ? null : Build);

        Assert.Equal(Shared, await app.AskAsync("/api/login", "/shop/API/v1/login", "/api/V1/login/", "/shop/api/login"));
        Assert.Equal("200", await app.AskAsync("/api/v1/other"));
    }

    [Theory]
    [InlineData("/api/v1/**")]
    [InlineData("/v1/**")]
    public async Task Base_InsideMap_CountsNoRequestOutside(string pattern)
    {
        await using var app = await StartAsync(Twice("path", pattern), after: app => app.Map("/api", BehindBase("/v1")));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/Home/Privacy"));
    }

    [Fact]
    public async Task Base_AfterMap_CountsNoRequestOfThatBranch()
    {
        await using var app = await StartAsync(
            Twice("path", "/shop/**"), after: app => app.Map("/health", branch => branch.Run(AnswerAsync)).UsePathBase("/shop"));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/health"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/Home/Privacy"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Base_ThatSelectsItsBranch_CountsNoOtherRequest(bool isMapWhen)
    {
        static bool IsOfApi(HttpContext context) => context.Request.Path.StartsWithSegments("/api", StringComparison.OrdinalIgnoreCase);

        await using var app = await StartAsync(
            Twice("path", "/api/**"),
            after: app => _ = isMapWhen
                ? app.MapWhen(IsOfApi, BehindBase("/api"))
                : app.Map("/api", preserveMatchedPathSegment: true, BehindBase("/api")));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/Home/Privacy"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/api/orders"));
    }

    [Fact]
    public async Task Base_InABranchForOneHost_CountsOnlyThatHost()
    {
        await using var app = await StartAsync(
            Twice("path", "/admin/**"),
            after: app => app.MapWhen(context => context.Request.Host.Host == "admin.example", BehindBase("/admin")));

        Assert.Equal("200 200 200", await app.StatusesAsync(3, "/Home/Privacy"));
        Assert.Equal("200 200 429", await app.StatusesAsync(3, "/users", "Host", "admin.example"));
    }

    [Fact]
    public async Task Base_BehindAConditionThatNeedsLaterMiddleware_StillCounts()
    {
        await using var app = await StartAsync(Twice("path", "/v1/login"), after: app =>
        {
            app.Use((context, next) =>
            {
                context.Items["isOld"] = true;
                return next(context);
            });
            app.MapWhen(context => (bool)context.Items["isOld"]!, BehindBase("/v1"));
        });

        Assert.Equal(Shared, await app.AskAsync("/login", "/v1/login", "/login", "/v1/login"));
    }

    [Theory]
    [InlineData("/login")]
    [InlineData("/v1/login")]
    [InlineData("/api/v1/login")]
    [InlineData("/**")]
    public async Task Bases_OneAfterAnother_ShareOneBucket(string pattern)
    {
        await using var app = await StartAsync(
            Twice("path", pattern, "path"), app => app.UsePathBase("/api").UsePathBase("/v1"), after: app => app.Run(AnswerAsync));

        Assert.Equal(Shared, await app.AskAsync("/login", "/api/v1/login", "/v1/login", "/api/login"));
    }

    [Theory]
    [InlineData("/login")]
    [InlineData("/v1/login")]
    [InlineData("/site/login")]
    [InlineData("/site/v1/login")]
    [InlineData("/**")]
    public async Task Base_BehindTheBaseOfAServer_SharesOneBucket(string pattern)
    {
        static void Build(WebApplication app)
        {
            app.Use((context, next) =>
            {
                context.Request.PathBase = "/site";
                return next(context);
            });
            app.UsePathBase("/v1");
        }

        await using var app = await StartAsync(Twice("path", pattern, "path"), Build, after: app => app.Run(AnswerAsync));

        Assert.Equal(Shared, await app.AskAsync("/login", "/v1/login", "/login", "/v1/login"));
    }

    private static Action<IApplicationBuilder> BehindBase(string prefix) => branch => branch.UsePathBase(prefix).Run(AnswerAsync);

    private static Task AnswerAsync(HttpContext context) => context.Response.WriteAsync("in");
}
