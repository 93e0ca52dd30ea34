using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Rules;

/// <summary>The law of advice: the advised form draws no warning, and matches the requests that the author meant.</summary>
public sealed class PathAdviceTests
{
    private static readonly (string Written, string Path, string Conditions)[] Starts =
    [
        ("", "", ""),
        ("v1.0", "/v1.0", ""),
        ("index.php", "/index.php", ""),
        ("/:org", "/acme", ""),
        ("GET ", "", ", and method: GET"),
        ("get|post ", "", ", and method: [GET, POST]"),
        ("example.com", "", ", and host: 'example.com'"),
        ("*.example.com", "", ", and host: '*.example.com'"),
        ("localhost:8080", "", ", and host: 'localhost'"),
        ("PUT https://Example.com:8443", "", ", and method: PUT, and host: 'example.com'"),
    ];

    [Theory]
    [InlineData("/u/:id", "/u/1")]
    [InlineData("/u/:user-id", "/u/1")]
    [InlineData("/u/:a-:b", "/u/1-2")]
    [InlineData("/@:user/:name.:ext", "/@ada/a.png")]
    [InlineData("/v:ver/u", "/v1/u")]
    [InlineData("/u/$id/$postId", "/u/1/2")]
    [InlineData("/u/*rest", "/u/a /u/a/b")]
    [InlineData("/api.*", "/api /api/a/b")]
    [InlineData("/api/v1.*$", "/api/v1/a")]
    [InlineData("/api/.*", "/api/a/b")]
    [InlineData(@"/a/.*\.php$", "/a/b/c.php")]
    [InlineData("/api(/|$)(.*)", "/api /api/a/b")]
    [InlineData("/a/%d/%s.json", "/a/1/b.json")]
    [InlineData("/v1/{name=projects/*}", "/v1/projects/p")]
    [InlineData("/v1/{book.name=shelves/*/books/**}:get", "/v1/shelves/1/books/a/b:get")]
    [InlineData("/a/{id:[^/]+}/<int:n>/[slug]", "/a/x/1/y")]
    [InlineData(@"/a/(?P<pk>\d+)/?$", "/a/1 /a/1/")]
    [InlineData("/a/(?<rest>.*)", "/a/b/c")]
    [InlineData("/a/{id?}", "/a /a/1")]
    [InlineData("/a(/:id)", "/a /a/1")]
    [InlineData("/a{/:id}", "/a /a/1")]
    [InlineData("/a[/{id}]", "/a /a/1")]
    [InlineData("/a(?:/b)?", "/a /a/b")]
    [InlineData("/a(/(b|c))?", "/a /a/b /a/c")]
    [InlineData("/a/:rest*", "/a /a/b/c")]
    [InlineData("/a/[[...rest]]", "/a /a/b/c")]
    [InlineData("/a/{id}{?q,page}", "/a/1")]
    [InlineData("/a/(:num)/{+rest}", "/a/1/b/c")]
    [InlineData("/a/{**rest}", "/a/b/c")]
    [InlineData("/s/*.{js,css}", "/s/a.js /s/a.css")]
    [InlineData("/a//b%21?q=*", "/a/b!")]
    public async Task Advice_AfterAnyStart_Works(string pattern, string meant)
    {
        foreach (var (written, path, conditions) in Starts)
        {
            var warning = Assert.Single(RuleWarnings.MistakesOf(RuleOf(written + pattern)));

            Assert.EndsWith($"{conditions}.", warning, StringComparison.Ordinal);
            await ExpectAsync(FormAfter("write ", warning), meant.Split(' ').Select(one => path + one), $"{path}/other");
        }
    }

    [Theory]
    [InlineData("/a /b", "/a /b")]
    [InlineData("/a; /b", "/a /b")]
    [InlineData("/a or /b", "/a /b")]
    [InlineData("/a$|/b/:id?", "/a /b /b/1")]
    [InlineData("/a/*rest /b.{js,css}", "/a/1 /b.js /b.css")]
    [InlineData("PathPrefix(`/a`)", "/a /a/b")]
    [InlineData(@"\.(php|asp)$", "/a.php /a/b.asp")]
    [InlineData("(/a|/b)/c", "/a/c /b/c")]
    public Task Advice_ForSeveralPaths_Works(string pattern, string meant) =>
        ExpectAsync(FormAfter("write ", Assert.Single(RuleWarnings.MistakesOf(RuleOf(pattern)))), meant.Split(' '), "/other");

    [Theory]
    [InlineData("/.*", "/.env", "/a")]
    [InlineData("GET /:org/.*", "/a/.env", "/a/b")]
    [InlineData("/api.*", "/api.json", "/api/a")]
    [InlineData("/u/*data", "/u/metadata", "/u/a")]
    [InlineData("/u/$id", "/u/$id", "/u/1")]
    public async Task Advice_ForTwoReadings_AlsoKeepsTheLiteralOne(string pattern, string literal, string other)
    {
        var warning = Assert.Single(RuleWarnings.MistakesOf(RuleOf(pattern)));

        Assert.DoesNotContain("no ordinary request", warning, StringComparison.Ordinal);
        await ExpectAsync(FormAfter("as does ", warning), [literal], other);
    }

    [Theory]
    [InlineData("path", "/a{;id}", "write {name} for one segment")]
    [InlineData("path", "/a/<id..>", "write {name} for one segment")]
    [InlineData("path", "PathRegexp(`/a`)", "write {name} for one segment")]
    [InlineData("host", "_", "remove the condition")]
    public void Advice_WithoutATranslation_DescribesTheRightForm(string attribute, string pattern, string advice)
    {
        var rule = LimitBy.Block("a") with { Match = [new(attribute, pattern)] };

        Assert.Contains(advice, Assert.Single(RuleWarnings.MistakesOf(rule)), StringComparison.Ordinal);
    }

    private static Rule RuleOf(params string[] patterns) => LimitBy.Block("a") with { Match = [new("path", [.. patterns])] };

    private static string[] FormAfter(string words, string warning)
    {
        var form = warning.Split(words)[1].Split(';')[0].Split(", and ")[0];
        return [.. form.Split('\'').Where((_, i) => i % 2 == 1)];
    }

    private static async Task ExpectAsync(string[] form, IEnumerable<string> matching, string other)
    {
        Assert.Empty(RuleWarnings.MistakesOf(RuleOf(form)));
        using var throttle = new LocalThrottle(new LocalRules([RuleOf(form)]));
        foreach (var path in matching)
        {
            Assert.False((await throttle.AcquireAsync([("path", path)])).IsAllowed, $"{string.Join(' ', form)} misses {path}");
        }

        Assert.True((await throttle.AcquireAsync([("path", other)])).IsAllowed, $"{string.Join(' ', form)} matches {other}");
    }
}
