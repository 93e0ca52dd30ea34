using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Rules;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Applications;

/// <summary>Only the application's operators reach its console, and no other site acts in their name.</summary>
public sealed class ConsoleAccessTests
{
    private const string Purge = "/throttle/v1/rules/api/purge";

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, null)]
    [InlineData(true, "customer")]
    public async Task Console_WithoutAPolicy_IsClosedAndLogsOnceAtTheStart(bool hasFallback, string? user)
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddAuthorization(all => all.FallbackPolicy = hasFallback ? all.DefaultPolicy : null),
            Map = web => web.MapThrottleConsole("/throttle"),
        };
        await app.StartAsync(user);
        var warning = Assert.Single(app.Log.Lines);
        Assert.Contains("RequireAuthorization", warning, StringComparison.Ordinal);

        foreach (var (method, path) in RequestsOf(app))
        {
            using var answer = await app.SendAsync(method, path);
            Assert.Equal(warning, (await TestNode.ProblemAsync(answer, 403)).GetProperty("detail").GetString());
        }

        Assert.Single(app.Log.Lines);
    }

    [Theory]
    [InlineData(null, 401)]
    [InlineData("customer", 403)]
    public async Task EveryEndpoint_ForOthersThanOperators_IsRefused(string? user, int status)
    {
        await using var app = new ConsoleApplication();
        await app.StartAsync(user);

        foreach (var (method, path) in RequestsOf(app))
        {
            using var answer = await app.SendAsync(method, path, null, "Throttle-Console: 1");
            var isApi = Regex.IsMatch(path, "/(v1|health)/|/session");
            Assert.Equal((path, isApi ? status : 302), (path, (int)answer.StatusCode));
            Assert.Contains("ReturnUrl", answer.Headers.Location!.OriginalString, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("/open", 200)]
    [InlineData("/open-group/in", 200)]
    [InlineData("/guarded-group/in", 401)]
    [InlineData("/open-group/guarded", 401)]
    [InlineData("/named-like-a-scope", 401)]
    public async Task Visitor_UnderSeveralConventions_MeetsTheInnermost(string prefix, int status)
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddAuthorizationBuilder().AddPolicy("read", policy => policy.RequireRole("operator")),
            Map = web =>
            {
                web.MapThrottleConsole("/open").AllowAnonymous();
                web.MapThrottleConsole("/named-like-a-scope").RequireAuthorization("read");
                web.MapGroup("/guarded-group").RequireAuthorization(policy => policy.RequireRole("operator")).MapThrottleConsole("/in");
                var open = web.MapGroup("/open-group").AllowAnonymous();
                open.MapThrottleConsole("/in");
                open.MapThrottleConsole("/guarded").RequireAuthorization("Operators");
            },
        };
        await app.StartAsync(user: null);

        using var answer = await app.SendAsync("GET", $"{prefix}/v1/rules");

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Empty(app.Log.Lines);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site: cross-site")]
    [InlineData("Sec-Fetch-Site: same-site")]
    [InlineData("Origin: http://blog.shop.example")]
    [InlineData("Origin: http://shop.example:8081")]
    [InlineData("Origin: null")]
    public async Task Api_FromAnotherOrigin_IsRefusedDespiteCors(string header)
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddCors(),
            Map = web =>
            {
                web.UseCors(cors => cors.SetIsOriginAllowed(_ => true).AllowAnyHeader().AllowAnyMethod().AllowCredentials());
                web.MapThrottleConsole("/throttle").AllowAnonymous();
            },
        };
        await app.StartAsync();

        foreach (var (method, path) in RequestsOf(app).Where(request => Regex.IsMatch(request.Path, "/v1/(?!api)")))
        {
            using var answer = await app.SendAsync(method, path, null, header, "Host: shop.example", "Throttle-Console: 1");
            Assert.Equal("cross-origin", (await TestNode.ProblemAsync(answer, 403)).GetProperty("code").GetString());
        }

        using var link = await app.SendAsync("GET", "/throttle/console", null, header);
        Assert.Equal(HttpStatusCode.OK, link.StatusCode);
    }

    [Theory]
    [InlineData("Content-Type: text/plain", false)]
    [InlineData("Content-Type: application/x-www-form-urlencoded", false)]
    [InlineData("Content-Type: multipart/form-data", false)]
    [InlineData("Authorization: Bearer from-a-proxy", false)]
    [InlineData("Content-Type: application/json", true)]
    [InlineData("Throttle-Console: 1", true)]
    [InlineData("Sec-Fetch-Site: same-origin", true)]
    public async Task Change_WithACookie_NeedsProofThatItIsNoForeignForm(string header, bool isMade)
    {
        await using var app = new ConsoleApplication();
        await app.StartAsync();

        using var answer = await app.SendAsync("POST", Purge, "", header);

        Assert.Equal(isMade ? 200 : 403, (int)answer.StatusCode);
        Assert.Equal(isMade ? 2 : 1, app.Services.GetRequiredService<IRules>().Current.Version);
    }

    [Theory]
    [InlineData("Bearer token", 200)]
    [InlineData("Basic YTpi", 403)]
    public async Task Change_WithoutACookie_PassesOnlyWithALoginThatNoBrowserAdds(string authorization, int status)
    {
        await using var app = new ConsoleApplication { Map = web => web.MapThrottleConsole("/throttle").AllowAnonymous() };
        await app.StartAsync(user: null);

        using var answer = await app.SendAsync("POST", Purge, null, $"Authorization: {authorization}");

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Theory]
    [InlineData("console", "no-cache")]
    [InlineData("v1/rules", "no-store")]
    [InlineData("v1/rules/none", "no-store")]
    public async Task Answer_BehindAnOutputCache_IsNeitherCachedNorFramed(string path, string caching)
    {
        await using var app = new ConsoleApplication
        {
            AddServices = services => services.AddOutputCache(cache => cache.AddBasePolicy(policy => policy.Cache())),
            Map = web =>
            {
                web.UseOutputCache();
                web.MapThrottleConsole("/throttle").AllowAnonymous();
            },
        };
        await app.StartAsync(user: null);

        using var first = await app.SendAsync("GET", $"/throttle/{path}");
        using var second = await app.SendAsync("GET", $"/throttle/{path}");

        Assert.Null(second.Headers.Age);
        Assert.Equal(caching, second.Headers.CacheControl?.ToString());
        Assert.Equal(["DENY"], second.Headers.GetValues("X-Frame-Options"));
    }

    private static List<(string Method, string Path)> RequestsOf(ConsoleApplication app)
    {
        List<(string, string)> requests =
        [
            .. from endpoint in app.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
               let path = Regex.Replace(endpoint.RoutePattern.RawText!, "{.*?}", "api")
               where path.StartsWith("/throttle", StringComparison.Ordinal)
               select (endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods[0] ?? "GET", path),
        ];
        Assert.Contains(("POST", Purge), requests);
        return requests;
    }
}
