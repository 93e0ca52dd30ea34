using Throttle.Core.Rules;
using Throttle.Testing.Spellings;
using Xunit.Abstractions;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>Generated spellings through the middleware. The routing of ASP.NET Core decides which of them are one request.</summary>
[Trait("Category", "Exhaustive")]
public sealed class GeneratedSpellingTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(SiteKind.MinimalApis, false)]
    [InlineData(SiteKind.MinimalApis, true)]
    [InlineData(SiteKind.AttributeRoutes, false)]
    [InlineData(SiteKind.AttributeRoutes, true)]
    [InlineData(SiteKind.DefaultRoute, false)]
    [InlineData(SiteKind.DefaultRoute, true)]
    [InlineData(SiteKind.RazorPages, false)]
    [InlineData(SiteKind.RazorPages, true)]
    public async Task Spellings_ByDefault_CountForTheirHandlerOnly(SiteKind kind, bool hasBase)
    {
        var judge = await LearnAsync(kind, hasBase);
        string[] prefixes = hasBase ? ["", PathSpellings.PathBase] : [""];
        string[][] keys = [["ip"], ["ip", "path"]];
        var faults = new List<string>();

        foreach (var prefix in prefixes)
        {
            foreach (var key in keys)
            {
                await using var site = await LimitedSite.StartAsync(kind, RulesOf(kind, prefix, key), hasBase);
                var found = await judge.FindFaultsAsync(site.Client, site.RenewAsync);
                faults.AddRange(found.Select(fault => $"Rules under '{prefix}/' by {string.Join(" and ", key)}: {fault}"));
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    [Theory]
    [InlineData(SiteKind.MinimalApis, "POST /base/login")]
    [InlineData(SiteKind.AttributeRoutes, "HEAD /report")]
    [InlineData(SiteKind.DefaultRoute, "POST /account/login/1")]
    [InlineData(SiteKind.RazorPages, "HEAD /report")]
    public async Task Spellings_WithExactSpellings_GetPast(SiteKind kind, string example)
    {
        var judge = await LearnAsync(kind, hasBase: true);
        await using var site = await LimitedSite.StartAsync(kind, RulesOf(kind, "", ["ip"]), hasBase: true, isExact: true);

        var escapes = await judge.FindEscapesAsync(site.Client);

        output.WriteLine($"{escapes.Count} got past.");
        Assert.Contains(escapes, escape => escape.StartsWith($"'{example}'", StringComparison.Ordinal));
    }

    private static Rule[] RulesOf(SiteKind kind, string prefix, string[] key)
    {
        var root = kind == SiteKind.DefaultRoute ? $"{prefix}/account" : prefix;
        return
        [
            LimitedSite.RuleOf("login", "POST", $"{root}/login", key),
            LimitedSite.RuleOf("report", "GET", $"{root}/report", key),
            LimitedSite.RuleOf("links", "GET", $"{root}/s/{{code}}", "code"),
            LimitedSite.SignUpRule,
        ];
    }

    private async Task<SpellingJudge> LearnAsync(SiteKind kind, bool hasBase)
    {
        await using var site = await LimitedSite.StartAsync(kind, [], hasBase);
        var handlers = kind == SiteKind.DefaultRoute ? SiteControllers.DefaultRouteHandlers : SiteHandler.All;
        var judge = await SpellingJudge.LearnAsync(site.Client, handlers);
        output.WriteLine(judge.Summary);
        return judge;
    }
}
