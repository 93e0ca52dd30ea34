using Throttle.Core.Rules;
using Throttle.Testing.Spellings;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>A Razor page is one endpoint with several handlers, and it may have two paths.</summary>
public sealed class RazorPageTests
{
    private const int Limit = SpellingJudge.Limit;
    private const int Requests = Limit + 2;

    [Fact]
    public async Task Page_ThatNamesARuleForPost_LimitsOnlyItsPost()
    {
        await using var site = await LimitedSite.StartAsync(SiteKind.RazorPages, [LimitedSite.SignUpRule]);

        Assert.Equal(Requests, await RunAsync(site, "GET /signup", "sign-up-form"));
        Assert.Equal(Limit, await RunAsync(site, "POST /signup", "sign-up"));
        Assert.Equal(0, await RunAsync(site, "post /SignUp/?handler=other", "sign-up"));
        Assert.Equal(Requests, await RunAsync(site, "GET /signup", "sign-up-form"));
        Assert.Equal(Requests, await RunAsync(site, "HEAD /signup", "sign-up-form"));
    }

    [Theory]
    [InlineData(ConditionKind.Not, "GET", Requests)]
    [InlineData(ConditionKind.Not, "GET HEAD", Requests)]
    [InlineData(ConditionKind.Matches, "POST HEAD", Limit)]
    [InlineData(ConditionKind.Matches, "POST GET", Limit)]
    [InlineData(ConditionKind.Not, "DELETE", Limit)]
    public async Task Page_ThatNamesARuleWithoutGet_DoesNotCountItsForm(ConditionKind kind, string methods, int runs)
    {
        var ofMethod = new Condition("method", [.. methods.Split(' ')]) { Kind = kind };
        var rule = LimitedSite.SignUpRule with { Match = [ofMethod, new("path", "/signup")] };
        await using var site = await LimitedSite.StartAsync(SiteKind.RazorPages, [rule]);

        Assert.Equal(runs, await RunAsync(site, "GET /signup", "sign-up-form"));
    }

    [Theory]
    [InlineData("/account", "save", "POST /account/other", "POST /account/preview", "POST /account/export", "export")]
    [InlineData("/account/export", "export", "POST /account?handler=EXPORT", "POST /Account/Export", "POST /account", "save")]
    public async Task Handler_InThePathOrInTheQuery_CountsAsTheOneThatRuns(
        string path, string handler, string first, string second, string ofOther, string other)
    {
        await using var site = await StartAsync(LimitedSite.RuleOf("account", "POST", path, "ip", "path"));

        Assert.Equal(Limit, await RunAsync(site, first, handler));
        Assert.Equal(0, await RunAsync(site, second, handler));
        Assert.Equal(Requests, await RunAsync(site, ofOther, other));

        // A rule for the bare path also counts a named handler in the query, so it covers that one in part.
        var isNamed = site.Warnings.Any(line => line.Contains("'account'", StringComparison.Ordinal));
        Assert.Equal(path == "/account", isNamed);
    }

    [Theory]
    [InlineData("/news/1", "GET /news", "GET /news/x?handler=none", "news-1", "GET /news?handler=feed", "feed-2")]
    [InlineData("/news/2", "GET /news?handler=FEED", "HEAD /news/x?handler=feed", "feed-2", "GET /news/x", "news-1")]
    [InlineData("/blog/1", "GET /blog", "GET /blog/x", "blog-1", "GET /blog/0", "blog-0")]
    [InlineData("/news/0", "POST /news", "POST /news/x", "post-0", "GET /news", "news-1")]
    public async Task Default_OfThePagesHandlerThatRuns_IsCounted(
        string path, string first, string second, string handler, string ofOther, string other)
    {
        await using var site = await StartAsync(LimitedSite.RuleOf("news", "*", path, "ip"));

        Assert.Equal(Limit, await RunAsync(site, first, handler));
        Assert.Equal(0, await RunAsync(site, second, handler));
        Assert.Equal(Requests, await RunAsync(site, ofOther, other));
    }

    [Fact]
    public async Task Head_OfAPageWithOnHead_IsNotCountedAsGet()
    {
        await using var site = await StartAsync(LimitedSite.RuleOf("download", "GET", "/download", "ip"));

        Assert.Equal(Requests, await RunAsync(site, "HEAD /download", "size"));
        Assert.Equal(Limit, await RunAsync(site, "GET /download", "download"));
        Assert.Equal(Requests, await RunAsync(site, "HEAD /download", "size"));
    }

    [Theory]
    [InlineData("/", "/Index")]
    [InlineData("/Index", "/")]
    public async Task Rule_ForOnePathOfAnIndexPage_DrawsAWarning(string covered, string missed)
    {
        await using var site = await StartAsync(LimitedSite.RuleOf("home", "GET", covered, "ip"));

        var warning = Assert.Single(site.Warnings, IsAboutARule);
        Assert.Contains($"only in part: it matches '{covered}', but not '{missed}'", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rule_ForBothPathsOfAnIndexPage_LimitsItWithoutAWarning()
    {
        var rule = LimitedSite.RuleOf("home", "GET", "/", "ip") with { Match = [new("path", ["/", "/Index"])] };
        await using var site = await StartAsync(rule);

        Assert.Equal(Limit, await RunAsync(site, "GET /", "index"));
        Assert.Equal(0, await RunAsync(site, "GET /index", "index"));
        Assert.DoesNotContain(site.Warnings, IsAboutARule);
    }

    private static bool IsAboutARule(string warning) => warning.Contains("rule", StringComparison.OrdinalIgnoreCase);

    private static Task<LimitedSite> StartAsync(Rule rule) => LimitedSite.StartAsync(SiteKind.RazorPages, [rule, LimitedSite.SignUpRule]);

    /// <summary>Sends more requests than the limit allows, and returns how often the handler ran for them.</summary>
    private static async Task<int> RunAsync(LimitedSite site, string line, string handler)
    {
        var before = await site.Client.CountRunsAsync(handler);
        await site.Client.SendAllAsync([.. Enumerable.Repeat(line, Requests)]);
        return await site.Client.CountRunsAsync(handler) - before;
    }
}
