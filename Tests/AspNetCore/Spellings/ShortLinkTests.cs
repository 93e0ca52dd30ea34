using Throttle.Testing.Spellings;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>Routing ignores the case of a path, but it passes a value on as written.</summary>
/// <remarks>The key <c>path</c> has lower case unless an option says otherwise, and stored quotas depend on that.</remarks>
public sealed class ShortLinkTests
{
    [Theory]
    [InlineData("/s/{code}", "code", true)]
    [InlineData("/s/{code}", "path", false)]
    [InlineData("/s/*", "path", false)]
    public async Task Links_ThatDifferInCase_HaveTheirOwnLimits(string pattern, string key, bool ignoresCase)
    {
        var rule = LimitedSite.RuleOf("links", "GET", pattern, key);
        await using var site = await LimitedSite.StartAsync(SiteKind.MinimalApis, [rule], ignoresCase: ignoresCase);

        await site.Client.SendAllAsync([.. Enumerable.Repeat("GET /s/aB", SpellingJudge.Limit + 1)]);
        await site.Client.SendAllAsync([.. Enumerable.Repeat("GET /s/Ab", SpellingJudge.Limit + 1)]);

        Assert.Equal(SpellingJudge.Limit, await site.Client.CountRunsAsync("link-aB"));
        Assert.Equal(SpellingJudge.Limit, await site.Client.CountRunsAsync("link-Ab"));
    }
}
