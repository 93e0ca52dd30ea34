using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Tests.Core.Rules;

/// <summary>Conditions with many patterns, such as the published networks of a cloud, or a list of crawlers.</summary>
public sealed class LongListTests
{
    [Theory]
    [InlineData("10.39.15.255", true)]
    [InlineData("::ffff:10.0.0.1", true)]
    [InlineData("10.39.16.0", false)]
    [InlineData("2001:db8:270f::1", true)]
    [InlineData("2001:db8:2710::1", false)]
    [InlineData("192.0.2.7", true)]
    [InlineData("unknown", false)]
    public void Networks_ByTheTenThousand_AreNotComparedOneByOne(string address, bool isMatch)
    {
        var condition =
            new Condition("ip", [.. Networks(10_000), .. Enumerable.Range(0, 10_000).Select(i => $"2001:db8:{i:x}::/48"), "192.0.2.7"]);
        var limit = LimitBy.TokenBucket("cloud", 1, "1/h");
        var rules = new RuleSet(
            [limit with { Match = [condition] }, limit with { Id = "rest", Match = [condition with { Kind = ConditionKind.Not }] }]);

        Assert.Equal([isMatch, !isMatch], rules.Explain([("ip", address)]).Select(one => one.Matches));
        Assert.Equal(isMatch, new CompiledCondition(condition).IsMatchByIndex(address, out var compared));
        Assert.Equal(isMatch ? 1 : 0, compared);
    }

    [Theory]
    [InlineData(50_000, 0, 0)]
    [InlineData(50_001, 0, 1)]
    [InlineData(5_000, 1_000, 0)]
    [InlineData(5_000, 1_001, 1)]
    public void Patterns_AroundTheirBounds_AreValidUpToThem(int networks, int others, int faults)
    {
        var condition = new Condition("client", [.. Networks(networks), .. Enumerable.Range(0, others).Select(i => $"name-{i}")]);

        Assert.Equal(faults, RuleValidator.Validate([LimitBy.TokenBucket("cloud", 1, "1/h") with { Match = [condition] }]).Count);
    }

    [Theory]
    [InlineData("exact-3", true)]
    [InlineData("start-3-x", true)]
    [InlineData("x-end-3", true)]
    [InlineData("x-middle-3-x", true)]
    [InlineData("a-x-3-z", true)]
    [InlineData("a-x-3-y", false)]
    public void Patterns_OfEachKind_MatchInALongList(string value, bool isMatch)
    {
        var patterns =
            Enumerable.Range(0, 9).SelectMany(i => new[] { $"exact-{i}", $"start-{i}*", $"*end-{i}", $"*middle-{i}*", $"a*{i}*z" });

        Assert.Equal(isMatch, new CompiledCondition(new("name", [.. patterns])).IsMatch(value));
    }

    [Theory]
    [InlineData("agent", true, 0)]
    [InlineData("user-agent", true, 0)]
    [InlineData("client", false, 1)]
    public void Star_BeforeASlash_FindsACrawlerOrWarns(string attribute, bool isMatch, int warnings)
    {
        const string Crawler = "Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)";
        var rule = LimitBy.TokenBucket("crawlers", 1, "1/h") with { Match = [new(attribute, "*Googlebot/*")] };

        Assert.Equal(isMatch, new RuleSet([rule]).Explain([(attribute, Crawler)])[0].Matches);
        Assert.Equal(
            warnings, RuleWarnings.MistakesOf(rule).Count(text => text.EndsWith("write '**Googlebot/**'.", StringComparison.Ordinal)));
    }

    [Fact]
    public void Networks_InADifferenceAndAnExplanation_AreNotAllShown()
    {
        var before = LimitBy.TokenBucket("cloud", 1, "1/h") with { Match = [new("ip", [.. Networks(2_000)])] };
        var after = before with { Match = [new("ip", [.. Networks(2_001).Skip(1)])] };

        var change = Assert.Single(Assert.Single(RuleDiff.Between([before], [after]).Changed).Fields);

        Assert.Equal("match.ip: 2000 patterns, with 10.0.0.0/24 → 2000 patterns, with 10.7.208.0/24", $"{change}");
        Assert.Equal("ip 10.0.0.0/24 or 10.0.1.0/24 or 10.0.2.0/24 or one of 1997 others", $"{before.Match[0]}");
    }

    private static IEnumerable<string> Networks(int count) => Enumerable.Range(0, count).Select(i => $"10.{i / 256}.{i % 256}.0/24");
}
