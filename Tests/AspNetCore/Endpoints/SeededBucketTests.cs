using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Throttle.Core;
using static Throttle.Tests.AspNetCore.Endpoints.SiteApp;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A stored bucket keeps its spelling. A client must gain nothing if it begins such a bucket through another handler.</summary>
public sealed class SeededBucketTests
{
    private const string Prefix = "X-Forwarded-Prefix";

    [Fact]
    public async Task Prefix_WhoseKeyAnUnknownPathHasUsed_GetsNoFurtherPermits()
    {
        await using var app = await StartAsync(Twice("path", "/**", "path"), Build);
        var statuses = new List<string>();

        foreach (var prefix in (string[])["/a", "/b", "/c", "/d"])
        {
            Assert.Equal("404", await app.AskAsync($"{prefix}/login"));
            statuses.Add(await app.StatusesAsync(1, "/login", Prefix, prefix));
        }

        Assert.Equal(["200", "200", "429", "429"], statuses);
    }

    [Theory]
    [InlineData("/items/0{0}", "0", "405")]
    [InlineData("/files/a;{0}", "1", "200")]
    public async Task Spelling_WhoseKeyAnotherMethodHasUsed_GetsNoFurtherPermits(string format, string filler, string ofPost)
    {
        await using var app = await StartAsync(Twice("path", "/**", "path"), Build);
        var statuses = new List<string>();

        for (var count = 1; count <= 4; count++)
        {
            var path = format.Replace("{0}", string.Concat(Enumerable.Repeat(filler, count)), StringComparison.Ordinal);
            statuses.Add(await app.AskAsync($"POST {path}", path));
        }

        Assert.Equal([$"{ofPost} 200", $"{ofPost} 200", $"{ofPost} 429", $"{ofPost} 429"], statuses);
    }

    [Fact]
    public async Task HeaderLines_WhoseKeyOneLineHasUsed_GetNoFurtherPermits()
    {
        await using var app = await StartAsync(Twice("path", "/**", "x-api-key"), SplitLines, options => options.Headers.Add("X-Api-Key"));
        var statuses = new List<string>();

        foreach (var other in (string[])["a", "b", "c", "d"])
        {
            Assert.Equal("200", await app.StatusesAsync(1, "/", "X-Api-Key", $"K,{other}"));
            statuses.Add(await app.StatusesAsync(1, "/", "X-Api-Key", $"K+{other}"));
        }

        Assert.Equal(["200", "200", "429", "429"], statuses);

        // HttpClient would join the lines.
        static void SplitLines(WebApplication app) => app.Use((context, next) =>
        {
            context.Request.Headers["X-Api-Key"] = context.Request.Headers["X-Api-Key"].ToString().Split('+');
            return next(context);
        });
    }

    [Fact]
    public async Task Quota_ThatIsStoredUnderAPrefix_KeepsItsRest()
    {
        await using var app = await StartAsync(Twice("path", "/**", "path"), Build);
        await app.Throttle.AcquireAsync(new ThrottleRequest(default) { Rule = "twice", Key = "/shop/login" });

        Assert.Equal("200 429", await app.StatusesAsync(2, "/login", Prefix, "/shop"));
        Assert.Equal("200 429", await app.StatusesAsync(2, "/login"));
    }

    [Fact]
    public async Task Request_InTwoBuckets_ShowsTheStricterOneInItsHeaders()
    {
        await using var app = await StartAsync(Twice("path", "/**", "path"), Build);
        await app.AskAsync("POST /items/07");

        using var answer = await app.SendAsync("/items/07");

        Assert.Equal("\"twice\";r=0;t=3600", Assert.Single(answer.Headers.GetValues("RateLimit")));
        Assert.Equal("\"twice\";q=2;w=3600", Assert.Single(answer.Headers.GetValues("RateLimit-Policy")));
    }

    private static void Build(WebApplication app)
    {
        app.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.All });
        app.MapGet("/login", () => "in");
        app.MapGet("/items/{id:int}", (int id) => id);
        app.MapGet("/files/{**rest}", () => "forwarded");
        app.MapPost("/files/{name}", () => "stored");
    }
}
