using Throttle.Testing.Spellings;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>Routing ignores the case of a path, but it passes a value on as written.</summary>
public sealed class ShortLinkTests
{
    [Theory]
    [InlineData("/s/{code}", "code")]
    [InlineData("/s/{code}", "path")]
    [InlineData("/s/*", "path")]
    public async Task Links_ThatDifferInCase_HaveTheirOwnLimits(string pattern, string key)
    {
        await using var site = await LimitedSite.StartAsync(SiteKind.MinimalApis, [LimitedSite.RuleOf("links", "GET", pattern, key)]);

        await site.Client.SendAllAsync([.. Enumerable.Repeat("GET /s/aB", SpellingJudge.Limit + 1)]);
        await site.Client.SendAllAsync([.. Enumerable.Repeat("GET /s/Ab", SpellingJudge.Limit + 1)]);

        Assert.Equal(SpellingJudge.Limit, await site.Client.CountRunsAsync("link-aB"));
        Assert.Equal(SpellingJudge.Limit, await site.Client.CountRunsAsync("link-Ab"));
    }
}
