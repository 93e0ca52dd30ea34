using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;

namespace Throttle.Tests.Core.Rules;

public sealed class DeadPatternTests
{
    [Theory]
    [InlineData("path", "/orders/:id", "'/orders/{id}'")]
    [InlineData("path", @"/orders/:id(\d+)/x", "'/orders/{id}/x'")]
    [InlineData("path", @"/a/{id:int}/{n:regex(^\d{{3}}$)}", "'/a/{id}/{n}'")]
    [InlineData("path", "/a/<int:id>/[slug]", "'/a/{id}/{slug}'")]
    [InlineData("path", "/a/${id}/{{b}}/{0}", "'/a/{id}/{b}/{id}'")]
    [InlineData("path", @"/a/\d+/([^/]+)/[0-9]{4}$", "'/a/{id}/{id}/{id}'")]
    [InlineData("path", @"/a/(?P<pk>\d+)", "'/a/{pk}'")]
    [InlineData("path", "/a/{id?}", "['/a', '/a/{id}']")]
    [InlineData("path", "/a/{id:int?}", "['/a', '/a/{id}']")]
    [InlineData("path", "/a/:id?", "['/a', '/a/{id}']")]
    [InlineData("path", "/a/?", "['/a', '/a/']")]
    [InlineData("path", "/a/{*rest}", "'/a/**'")]
    [InlineData("path", "/a/{**rest}", "'/a/**'")]
    [InlineData("path", "/a/{proxy+}", "'/a/**'")]
    [InlineData("path", "/a/[...rest]", "'/a/**'")]
    [InlineData("path", "/a/:rest*", "['/a', '/a/**']")]
    [InlineData("path", "/api/(.*)", "'/api/**'")]
    [InlineData("path", "/s/*.{js,css}", "['/s/*.js', '/s/*.css']")]
    [InlineData("path", "/(v1|v2)/a", "['/v1/a', '/v2/a']")]
    [InlineData("path", "/a|/b", "['/a', '/b']")]
    [InlineData("path", "/search?q=*", "'/search'")]
    [InlineData("path", "/a#top", "'/a'")]
    [InlineData("path", "api/values", "'/api/values'")]
    [InlineData("path", "api/**", "'/api/**'")]
    [InlineData("path", "get:/v/*", "'/v/*', and method: GET")]
    [InlineData("path", "POST /a/:id", "'/a/{id}', and method: POST")]
    [InlineData("path", "*:/a", "'/a'")]
    [InlineData("path", "(?i)^/a$", "'/a'")]
    [InlineData("path", "“/a\u200B”", "'/a'")]
    [InlineData("path", "/a/:id(.:format)", "'/a/{id}'")]
    [InlineData("path", "/#{a}/{b", "'/{a}/{b}'")]
    [InlineData("path", "/v[12]/...", "'/v{id}/**'")]
    [InlineData("path", "= /a", "'/a'")]
    [InlineData("path", "https://example.com/a/*", "'/a/*'")]
    [InlineData("path", "/a//b/./c/../d", "'/a/b/d'")]
    [InlineData("path", "/caf%C3%A9/a%20b", "'/café/a b'")]
    [InlineData("path", "/a%2fb", "'/a%2Fb'")]
    [InlineData("path", "/a%3F%2A", @"'/a\?\*'")]
    [InlineData(":path", "/a/:id", "'/a/{id}'")]
    [InlineData("host", "example.com:8080", "'example.com'")]
    [InlineData("host", "*.example.com:*", "'*.example.com'")]
    [InlineData("host", "https://example.com/", "'example.com'")]
    [InlineData("host", "xn--bcher-kva.example", "'bücher.example'")]
    [InlineData("host", "{tenant}.example.com", "'*.example.com'")]
    [InlineData("host", ".example.com", "['example.com', '*.example.com']")]
    [InlineData("host", "Host(`example.com`)", "'example.com'")]
    [InlineData("host", @"\.example.com$", "'*.example.com'")]
    [InlineData("host", "0:0::1", "'[::1]'")]
    [InlineData("method", "GET|POST", "['GET', 'POST']")]
    [InlineData("proto", "https://", "'https'")]
    [InlineData("proto", "HTTP/1.1", "'http' or 'https'")]
    [InlineData("route", "api/{id}", "'/api/{id}'")]
    [InlineData("ip", "localhost", "an address")]
    public void Of_DeadPattern_NamesAFormWithoutWarning(string attribute, string pattern, string right)
    {
        Assert.Contains($"write {right}", Assert.Single(WarningsOf(new(attribute, pattern))), StringComparison.Ordinal);
        Assert.Contains("excludes no", Assert.Single(WarningsOf(Condition.Not(attribute, "*", pattern))), StringComparison.Ordinal);
        Assert.All(right.Split('\'').Where((_, i) => i % 2 == 1), advised => Assert.Empty(WarningsOf(new(attribute, advised))));
    }

    [Theory]
    [InlineData("path", @"/ * ** /** *.js */a/* **/a /a/**/b /A/ /a/{id}.json")]
    [InlineData("path", @"/.env /.well-known/** /**/.* /\.* /a%2Fb /100% /c++ /~ada")]
    [InlineData("path", @"/v1/{name}:cancel /v1/*:batchGet /$metadata /Products(*) /@me /a;v=1 /a/\:id \bucket/key /a/\{id} /ip/::1 /a\/b")]
    [InlineData("path", "/odata/$metadata /odata/A/$count /$batch /Patient/*/$everything /v1/things:batch /wiki/Special:Search/*")]
    [InlineData("path", "/img/*.png /favicon.* /index.* /img/hero.* /*.* /.env.* /a/{name}.* /*Service/* /*-admin /*admin* /example.com/a")]
    [InlineData("host", "api.* www.example.*")]
    [InlineData(":path", "/search?q=* /a%20b")]
    [InlineData("host", "example.com Example.COM. *.example.com api-* bücher.example [::1] 10.0.0.1 10.0.0.0/8 localhost *")]
    [InlineData("method", "GET get P* SendMessage get_user /pkg.Service/Get M-SEARCH")]
    [InlineData("ip", "10.0.0.0/8 10.* 2001:DB8:0::1 ::ffff:10.0.0.1")]
    [InlineData("proto", "https HTTP ws*")]
    [InlineData("route", "/a/{id:int} /{**rest} checkout */a")]
    [InlineData("plan", ":id a?b {a|b} .*")]
    public void Of_PatternsThatCanMatch_IsSilent(string attribute, string patterns) =>
        Assert.Empty(WarningsOf(new(attribute, [.. patterns.Split(' ')])));

    [Fact]
    public void Of_AnyValidPattern_GivesShortPrintableWarnings()
    {
        string[] pieces = [.. @"/\*{}()[]<>?#%:.,|$+ =a1é".Select(c => $"{c}"), "{id}", "%0A", "%00", "::/999", @"\d", "xn--", "GET "];
        var random = new Random(1);
        var warned = 0;
        for (var i = 0; i < 20_000; i++)
        {
            var pattern = string.Concat(random.GetItems(pieces, random.Next(1, i % 100 == 0 ? 650 : 8)));
            var rule = LimitBy.Block("a") with { Match = [new("path", pattern), new("host", pattern), new("method", pattern)] };
            foreach (var message in RuleValidator.ValidateAlone(rule).Count == 0 ? RuleWarnings.MistakesOf(rule) : [])
            {
                Assert.True(message.Length < 500 && !message.Any(char.IsControl), pattern);
                warned++;
            }
        }

        Assert.NotEqual(0, warned);
    }

    [Theory]
    [InlineData("method", "get", "write 'GET'")]
    [InlineData("host", "Example.com:80", "write 'example.com'")]
    [InlineData("path", "login", "write '/login'")]
    [InlineData("path", "/users/{id}", "plain text")]
    [InlineData("path", "/users/:id", "plain text")]
    [InlineData("path", "/users", null)]
    [InlineData("plan", "Gold", null)]
    public void PlanOrOverride_ValueThatNoRequestHas_IsNamed(string attribute, string value, string? advice)
    {
        var rule = LimitBy.SlidingLog("a", 5, "1m", attribute);
        var ofPlan = RuleWarnings.MistakesOf(rule with { Plans = new(attribute, [new(value, rule.Limit)]) }).SingleOrDefault();

        foreach (var warning in new[] { ofPlan, DeadValues.OfOverride(rule, value) })
        {
            Assert.Equal(advice is null, warning is null);
            Assert.Contains(advice ?? "", warning ?? "", StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("*", false)]
    [InlineData("GET|*", false)]
    [InlineData("GET|/a/*", false)]
    [InlineData("*.json", false)]
    [InlineData("*|/a", false)]
    [InlineData("get|*", true)]
    [InlineData("*|a", true)]
    public void OfOverride_PatternOverSeveralValues_ChecksEach(string key, bool warns) =>
        Assert.Equal(warns, DeadValues.OfOverride(LimitBy.SlidingLog("a", 5, "1m", "method", "path"), key) is not null);

    private static List<string> WarningsOf(Condition condition) =>
        [.. RuleWarnings.Of(new RuleSet([LimitBy.Block("a") with { Match = [condition] }]).Rules).Select(warning => warning.Message)];
}
