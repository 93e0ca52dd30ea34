using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Rewrite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Tests.AspNetCore.Templates;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A request that middleware rewrites has two paths. A rule counts it by either, and is named if clients can avoid it.</summary>
public sealed class RewrittenPathTests
{
    private const string Limited = "200 200 429";
    private const string Free = "200 200 200";

    [Theory]
    [InlineData("/old", "/old", true, Limited, "but not the new path of '/new'")]
    [InlineData("/old", "/shop/OLD", true, Limited, "but not the new path of '/new'")]
    [InlineData("/shop/old", "/old", true, Limited, "but not the new path of '/new'")]
    [InlineData("/old", "/old", false, Limited, "but not the new path of '/new'")]
    [InlineData("\\/old", "/old", true, Limited, null)]
    [InlineData("/new", "/old", true, Limited, null)]
    [InlineData("/new", "/shop/old", true, Limited, null)]
    [InlineData("/new", "/old", false, Free, "Move UseThrottle behind that middleware")]
    [InlineData("/**", "/old", false, Limited, null)]
    [InlineData("/old", "/new", true, Free, null)]
    public async Task Rule_ForEitherPath_CountsOrIsNamed(string pattern, string path, bool isBefore, string statuses, string? warning)
    {
        await using var app = await StartAsync(Twice("path", pattern), isBefore ? Rewrite : null, after: isBefore ? null : Rewrite);

        Assert.Equal(statuses, await app.StatusesAsync(3, path));
        app.AssertLogged(warning);
    }

    [Fact]
    public async Task Rule_ForBothPaths_HasOneBucketAndNoWarning()
    {
        await using var app = await StartAsync(Twice("path", "", "path") with { Match = [new("path", ["/old", "/new"])] }, Rewrite);

        Assert.Equal(Limited, await app.AskAsync("/old", "/new", "/shop/old"));
        app.AssertLogged(null);
    }

    [Fact]
    public async Task Rule_ByPathBeforeTheRewriter_IsNamed()
    {
        await using var app = await StartAsync(Twice("path", "/**", "path"), after: Rewrite);

        await app.AskAsync("/new", "/shop/new");
        Assert.False(app.Log.Contains("old path"));
        await app.AskAsync("/old");
        Assert.True(app.Log.Contains("The rule 'twice' has a bucket for each old path"));
    }

    [Fact]
    public async Task ErrorPage_ThatAnswersWith200_IsNotTakenForARewrite()
    {
        await using var app = await StartAsync(Twice("path", "/gone/**"), app =>
        {
            app.UseStatusCodePagesWithReExecute("/sorry");
            app.MapGet("/sorry", (HttpResponse response) => response.StatusCode = 200);
        });

        Assert.Equal(Limited, await app.StatusesAsync(3, "/gone/a/b/c"));
        app.AssertLogged(null);
    }

    [Fact]
    public async Task Rule_ForTheOldPathsOfSeveralEndpoints_IsNamedOnce()
    {
        var options = new RewriteOptions().AddRewrite("^v1/(.*)", "$1", skipRemainingRules: true);
        await using var app = await StartAsync(Twice("path", "/v1/**"), app => app.UseRewriter(options));

        Assert.Equal("200 200", await app.AskAsync("/v1/Home/Privacy", "/v1/Account/Login"));
        app.AssertLogged("but not the new path");
    }

    [Fact]
    public async Task Exemption_ForTheOldPath_DoesNotHold()
    {
        await using var app = await StartAsync(Twice("path", "") with { Match = [Condition.Not("path", "/old")] }, Rewrite);

        Assert.Equal(Limited, await app.StatusesAsync(3, "/old"));
    }

    [Theory]
    [InlineData("/docs/", "/docs/", "but not the new path of a folder's default file")]
    [InlineData("/docs/**", "/docs/", null)]
    [InlineData("/app/**", "/app/a/b/c", null)]
    [InlineData("/docs/*.html", "/docs/", null)]
    public async Task Rule_ForAFolderOrAFallback_Counts(string pattern, string path, string? warning)
    {
        var root = Directory.CreateTempSubdirectory("throttle-files-");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(root.CreateSubdirectory("docs").FullName, "index.html"), "docs");
            using var files = new PhysicalFileProvider(root.FullName);
            await using var app = await StartAsync(
                Twice("path", pattern),
                app => app.UseDefaultFiles(new DefaultFilesOptions { FileProvider = files }),
                after: app =>
                {
                    app.UseStaticFiles(new StaticFileOptions { FileProvider = files });
                    app.MapFallbackToFile("/app/{**rest}", "docs/index.html", new() { FileProvider = files });
                });

            Assert.Equal(Limited, await app.StatusesAsync(3, path));
            app.AssertLogged(warning);
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/*.html")]
    public async Task Fallback_ForTheRoot_IsNotTakenForARewrite(string pattern)
    {
        await using var app = await TemplateApp.StartAsync(
            services => services.AddThrottle(Twice("path", pattern)).AddThrottleMiddleware(),
            app =>
            {
                app.UseThrottle();

                // MapFallbackToFile does this before it sends the file.
                app.MapFallback(context =>
                {
                    context.Request.Path = "/index.html";
                    context.SetEndpoint(null);
                    return Task.CompletedTask;
                });
            });

        Assert.Equal("200", await app.AskAsync("/"));
        app.AssertLogged(null);
    }

    [Theory]
    [InlineData("/new/a%2Fb")]
    [InlineData("/new/a%252Fb")]
    [InlineData("/new/%C3%A9%FF")]
    [InlineData("/new/x/../a%20b?c=/d")]
    public async Task Path_WithEscapes_IsNotTakenForARewrittenOne(string target)
    {
        var rule = Twice("path", "") with { Match = [new("path", ["/new/a/b", "/new/x/**"])] };
        await using var app = await StartAsync(rule, app => app.MapGet("/new/{name}", () => "in"));

        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(200, (await RawHttp.SendAsync(app.Address.Port, $"GET {target}", ["Host: a"])).Status);
        }

        app.AssertLogged(null);
    }

    private static void Rewrite(WebApplication app)
    {
        app.UsePathBase("/shop").UseRewriter(new RewriteOptions().AddRewrite("(?i)^old$", "new", skipRemainingRules: true));
        app.MapGet("/new", () => "in");
    }
}
