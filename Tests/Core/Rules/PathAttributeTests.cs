using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Rules;

/// <summary>The names in braces in a path's pattern are attributes of its rule.</summary>
public sealed class PathAttributeTests
{
    private static readonly Rule PerTenant = LimitBy.TokenBucket("tenants", 2, "1/h", "tenant") with
    {
        Match = [new("path", ["/t/{tenant}/**", "/files/{tenant}-{year}.zip", "/shared"])],
    };

    [Theory]
    [InlineData("/t/acme/orders", "acme")]
    [InlineData("/t/ACME/", "ACME")]
    [InlineData("/files/a-b-2026.zip", "a-b")]
    [InlineData("/shared", null)]
    [InlineData("/t//orders", null)]
    public void Parameter_InTheKey_IsThePartOfThePath(string path, string? key) =>
        Assert.Equal(key, new RuleSet([PerTenant]).Explain([("path", path)])[0].Key);

    [Fact]
    public void Parameter_BesideAnAttributeOfItsName_DoesNotCount() =>
        Assert.Equal("own", new RuleSet([PerTenant]).Explain([("path", "/t/acme/x"), ("tenant", "own")])[0].Key);

    [Fact]
    public void Parameter_OfAnotherRule_IsNoAttribute() =>
        Assert.False(new RuleSet([PerTenant, PerTenant with { Id = "other", Match = [] }]).Explain([("path", "/t/acme/x")])[1].Matches);

    [Theory]
    [InlineData("/t/acme/x", true)]
    [InlineData("/t/internal/x", false)]
    [InlineData("/t/internal;1/x", true)]
    [InlineData("/t/INTERNAL/x", true)]
    public void Parameter_InAnExemption_IsTestedAsItIsWritten(string path, bool isMatch)
    {
        var rules = new RuleSet([PerTenant with { Match = [.. PerTenant.Match, Condition.Not("tenant", "internal")] }]);

        Assert.Equal(isMatch, rules.Explain(new Attributes("path", path).WithSpellings(OtherSpellings.All))[0].Matches);
    }

    [Fact]
    public void Presence_OfAParametersName_IsThatOfTheRequestsOwnAttribute()
    {
        var anonymous =
            LimitBy.TokenBucket("anonymous", 2, "1/h") with { Match = [new("path", "/users/{user}"), Condition.Absent("user")] };
        var rules = new RuleSet([anonymous, anonymous with { Id = "known", Match = [anonymous.Match[0], Condition.Present("user")] }]);

        Assert.Equal([true, false], rules.Explain([("path", "/users/ada")]).Select(one => one.Matches));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("tenants")]
    public async Task Parameter_UnderAChainOfOverflows_IsTheKeyOfEachPayer(string? named)
    {
        Rule[] rules =
        [
            PerTenant with { Overflow = "second" },
            LimitBy.FixedWindow("second", 1, "1d", "tenant") with { Overflow = "third" },
            LimitBy.FixedWindow("third", 1, "1d", "tenant"),
        ];
        await using var throttle = new LocalThrottle(new LocalRules(rules));

        foreach (var tenant in (string[])["a", "b"])
        {
            var allowed = 0;
            for (var i = 0; i < 6; i++)
            {
                allowed += (await throttle.AcquireAsync(new([("path", $"/t/{tenant}/x")]) { Rule = named })).IsAllowed ? 1 : 0;
            }

            Assert.Equal(4, allowed);
        }
    }

    [Fact]
    public async Task Parameter_AsPlanAndCost_ChoosesBoth()
    {
        var rule = LimitBy.TokenBucket("batches", 2, "1/h") with
        {
            Match = [new("path", "/{plan}/{size}")],
            Cost = Cost.Of("size"),
            Plans = new("plan", [new("pro", LimitBy.TokenBucket("pro", 100, "1/h").Limit)]),
        };
        await using var throttle = new LocalThrottle(new LocalRules([rule]));

        Assert.Equal(93, (await throttle.AcquireAsync(new([("path", "/pro/7")]))).Remaining);
    }
}
