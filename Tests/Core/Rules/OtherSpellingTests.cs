using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Tests.Core.Rules;

/// <summary>The rules and keys of a request whose backend may ignore differences in spelling.</summary>
public sealed class OtherSpellingTests
{
    [Theory]
    [InlineData("/login", "/login", "/login")]
    [InlineData("/login", "/Login", "/login")]
    [InlineData("/login", "/LOGIN/", "/login")]
    [InlineData("/login", "/login;jsessionid=1", "/login")]
    [InlineData("/login", "/;a/Login;b/;c", "/login")]
    [InlineData("/login", "/x/..;/login", "/login")]
    [InlineData("/login", "/logins", null)]
    [InlineData("/login", "/x;/login", null)]
    [InlineData("/Account/Login", "/account/login", "/Account/Login")]
    [InlineData("/login/", "/login", "/login/")]
    [InlineData("/s/{code}", "/s/aBc", "/s/aBc")]
    [InlineData("/s/{code}", "/S/aBc/", "/s/aBc")]
    [InlineData("/s/{code}", "/s/aBc;1", "/s/aBc")]
    [InlineData("/docs/**", "/docs/Intro/", "/docs/Intro")]
    [InlineData("/docs/**", "/DOCS/Intro/", "/docs/Intro")]
    [InlineData("/docs/**", "/docs/", "/docs/")]
    [InlineData("/docs/*/", "/docs/Intro", "/docs/Intro/")]
    [InlineData("/docs/**", "/docs", "/docs/")]
    [InlineData("/Docs/**", "/docs", "/Docs/")]
    [InlineData("/docs/**", "/DOCS;x", "/docs/")]
    [InlineData("/t/*/**", "/t/a", "/t/a/")]
    [InlineData("/users/*", "/users", null)]
    [InlineData("/users/*", "/Users", null)]
    [InlineData("/users/*", "/Users/", "/users/")]
    [InlineData("/users/*", "/Users/7/", "/users/7")]
    [InlineData("/**/x/*.JSON", "/A/b/X/c.json", "/A/b/x/c.JSON")]
    [InlineData("**;**", "/a;b", "/a;b")]
    [InlineData("/straße/é", "/STRAßE/É", "/straße/é")]
    public void Path_InAnySpelling_HasTheKeyThatItsPatternNames(string pattern, string path, string? key)
    {
        var rules = new RuleSet([Limit("limit", new Condition("path", pattern)) with { Key = ["path"] }]);

        Assert.Equal(key, rules.Explain(Request(path))[0].Key);
    }

    [Theory]
    [InlineData("/A;b=c/", "/A")]
    [InlineData("/A/", "/A")]
    [InlineData("/;a", "/")]
    public void Path_UnderARuleWithoutAPattern_KeepsOnlyItsCase(string path, string key) =>
        Assert.Equal(key, new RuleSet([Limit("limit") with { Key = ["path"] }]).Explain(Request(path))[0].Key);

    [Theory]
    [InlineData("/t/acme/")]
    [InlineData("/t/acme")]
    public void Parameter_OfTheFirstOfTwoPatterns_IsFoundWithAnyEnd(string path)
    {
        var rules = new RuleSet([Limit("limit", new Condition("path", ["/t/{tenant}/**", "/**"])) with { Key = ["tenant"] }]);

        Assert.Equal("acme", rules.Explain(Request(path))[0].Key);
    }

    [Theory]
    [InlineData("/export/", 1)]
    [InlineData("/export/;x", 1)]
    [InlineData("/export", 1)]
    [InlineData("/Report/", 2)]
    [InlineData("/free/", 5)]
    [InlineData("/other/", 5)]
    public async Task Plan_ThatAPathNames_HoldsInItsSpellings(string path, long limit)
    {
        static Plan PlanOf(string name, long permits) => new(name, LimitBy.TokenBucket("plan", permits, "1/h").Limit);
        var plans = new Plans("path", [PlanOf("/export/", 1), PlanOf("/report", 2), new("/free", new UnlimitedSpec())]);
        await using var throttle = new LocalThrottle([Limit("limit") with { Key = ["path"], Plans = plans }]);

        Assert.Equal(limit, (await throttle.AcquireAsync(new(Request(path)))).Limit);
    }

    [Theory]
    [InlineData("/health", "")]
    [InlineData("/Health", "general")]
    [InlineData("/health/", "general")]
    [InlineData("/health;x", "general")]
    [InlineData("/a.css", "")]
    [InlineData("/login;.css", "login")]
    [InlineData("/Status", "")]
    [InlineData("/login", "login")]
    [InlineData("/Login/", "general login")]
    public void Exemption_InAnotherSpelling_IsNotWider(string path, string limits)
    {
        var byNot = new RuleSet(
        [
            Limit("general", Condition.Not("path", "/health", "**.css", "/Status")),
            Limit("login", new Condition("path", "/login")) with { InsteadOf = ["general"] },
        ]);
        var byName = new RuleSet(
        [
            Limit("general"),
            byNot.Rules[1],
            Limit("free") with
            {
                Limit = new UnlimitedSpec(),
                Match = [new("path", ["/health", "**.css", "/Status"])],
                InsteadOf = ["general"],
            },
        ]);

        Assert.Equal(limits, LimitsOf(byNot, Request(path)));
        Assert.Equal(limits, LimitsOf(byName, Request(path)));
    }

    [Theory]
    [InlineData("GET", "/s/FREE", "links")]
    [InlineData("HEAD", "/s/FREE", "links")]
    [InlineData("GET", "/S/free/", "links")]
    [InlineData("GET", "/S/free", "")]
    [InlineData("HEAD", "/s/free", "")]
    [InlineData("POST", "/s/a", "")]
    public void Exemption_ThatNeedsAllDifferencesIgnored_DoesNotHideALimitThatNeedsOne(string method, string path, string limits)
    {
        var free = Limit("free", new Condition("path", "/s/free")) with { Limit = new UnlimitedSpec(), InsteadOf = ["links"] };
        var rules = new RuleSet([Limit("links", new("path", "/s/**"), new("method", "GET")), free]);

        // Only a backend that ignores case serves /S/, and for it /S/free is the exempt path.
        Assert.Equal(limits, LimitsOf(rules, Request(path, method)));
    }

    [Fact]
    public void Head_ThatARuleExemptsByName_StaysExempt()
    {
        var rules = new RuleSet([Limit("pages", Condition.Not("method", "HEAD")), Limit("writes", Condition.Not("method", "GET"))]);

        Assert.Equal("writes", LimitsOf(rules, Request("/", "HEAD")));
    }

    [Fact]
    public void Head_UnderARuleForGet_HasTheKeyOfGet()
    {
        var rules =
            new RuleSet([Limit("get", new Condition("method", "GET")) with { Key = ["method"] }, Limit("any") with { Key = ["method"] }]);

        Assert.Equal(["GET", "HEAD"], rules.Explain(Request("/", "HEAD")).Select(one => one.Key));
    }

    [Theory]
    [InlineData("/login", true)]
    [InlineData("/Login", false)]
    [InlineData("/files/a;b", true)]
    [InlineData("/files/..;/admin", false)]
    public async Task Request_WhereUnmatchedOnesAreRefused_NeedsARuleAsItIsWritten(string path, bool isAllowed)
    {
        var options = new LocalThrottleOptions { Unmatched = UnmatchedRequests.Refuse };
        await using var throttle =
            new LocalThrottle(new LocalRules([Limit("known", new Condition("path", ["/login", "/files/**"]))]), options);

        Assert.Equal(isAllowed, (await throttle.AcquireAsync(new(Request(path)))).IsAllowed);
    }

    [Theory]
    [InlineData("/api/orders", false)]
    [InlineData("/login", false)]
    [InlineData("/api", true)]
    [InlineData("/Login", true)]
    public void Path_ThatIsPlain_NeedsOnlyOneReading(string path, bool hasOthers)
    {
        var rules = new RuleSet([Limit("api", new Condition("path", ["/api/**", "/login"]))]);

        Assert.Equal(hasOthers, rules.Tested.Of(Request(path)) != OtherSpellings.None);
    }

    [Fact]
    public void Match_AmongManyRules_FindsWhatFewRulesFind()
    {
        var others = Enumerable.Range(0, 50).Select(i => Limit($"other-{i}", new Condition("path", $"/other/{i}")));
        var rules = new RuleSet([Limit("login", new("path", "/login"), new("method", "GET")), .. others]);

        Assert.Equal("login", LimitsOf(rules, Request("/Login/;x", "HEAD")));
        Assert.Equal(
            "login", LimitsOf(rules, new Attributes("path", "/base/login").Behind([("method", "GET")]).WithSpellings(default, [("path", "/login")])));
    }

    [Fact]
    public void Template_OfAnyPattern_MatchesWhatThePatternMatches()
    {
        var random = new Random(7);
        string[] pieces = ["/", "/", "a", "b", ".", "*", "**", "**/", "{p}"];
        var matches = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var pattern = "/" + string.Concat(random.GetItems(pieces, random.Next(6)));
            var path = "/" + string.Concat(random.GetItems(pieces.AsSpan(0, 5), random.Next(7)));
            var isMatch = Pattern.Parse(pattern, isPath: true).IsMatch(path);
            List<(string Name, string Value)> parameters = [];

            var read = new PathTemplate(pattern).Read(path.ToUpperInvariant(), StringComparison.OrdinalIgnoreCase, parameters);

            Assert.True((isMatch ? path : null) == read?.ToLowerInvariant(), $"'{pattern}' read '{path}' as '{read}'.");
            Assert.All(parameters, parameter => Assert.Matches("^[^/]+$", parameter.Value));
            matches += isMatch ? 1 : 0;
        }

        Assert.InRange(matches, 1_000, 19_000);
    }

    private static Rule Limit(string id, params Condition[] match) => LimitBy.TokenBucket(id, 5, "1/h") with { Match = [.. match] };

    private static Attributes Request(string path, string method = "GET")
    {
        Attributes attributes = [("path", path), ("method", method)];
        return attributes.Ignoring(IgnoredSpelling.Names).WithSpellings(OtherSpellings.All, method == "HEAD" ? [("method", "GET")] : []);
    }

    private static string LimitsOf(RuleSet rules, Attributes request) =>
        string.Join(' ', rules.Explain(request).Where(one => one.Matches && one.Rule.Id != "free").Select(one => one.Rule.Id));
}
