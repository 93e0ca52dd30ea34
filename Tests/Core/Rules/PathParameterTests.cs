using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Rules;

public sealed class PathParameterTests
{
    [Theory]
    [InlineData("path", "/users/{id}", "/users/7 /users/ab.c /users/{id}", "/users/ /users /users/7/x")]
    [InlineData(":path", "/{org}/{repo-name}/pulls", "/a/b/pulls", "/a/pulls /a/b/c/pulls")]
    [InlineData("path", "/files/{name}.{ext}", "/files/a.b /files/a.b.c", "/files/.b /files/a. /files/a/b.c")]
    [InlineData("path", "/a/{userId}/**", "/a/1/ /a/1/b/c", "/a/ /b/1/c")]
    [InlineData("path", "**/{id}/edit", "/1/edit /a/b/1/edit", "/edit")]
    [InlineData("path", @"/a/\{id}", "/a/{id}", "/a/1")]
    [InlineData("path", "/a/{id:int}", "/a/{id:int}", "/a/1")]
    [InlineData("path", "/{abcdef01-0000-0000-0000-000000000000}", "/{abcdef01-0000-0000-0000-000000000000}", "/1")]
    [InlineData("route", "/users/{id}", "/users/{id}", "/users/7")]
    public async Task Pattern_InMatchOrNegation_SelectsItsValues(string attribute, string pattern, string matching, string others)
    {
        using var throttle = new LocalThrottle(new LocalRules(
        [
            LimitBy.Block("is") with { Match = [new(attribute, ["/other", pattern])] },
            LimitBy.Block("not") with { Match = [Condition.Not(attribute, pattern)] },
        ]));

        foreach (var (values, rule) in new[] { (matching, "is"), (others, "not") })
        {
            foreach (var value in values.Split(' '))
            {
                Attributes request = [(attribute, value)];
                var lenient = request.Ignoring(IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash);
                Assert.Equal(rule, Assert.Single((await throttle.AcquireAsync(request)).Rules).Rule.Id);
                Assert.Equal(rule, Assert.Single((await throttle.AcquireAsync(lenient)).Rules).Rule.Id);
            }
        }
    }

    [Fact]
    public void Exactly_TextWithBraces_EscapesOnlyParameters() => Assert.Equal(@"/\{id}/{1}", Condition.Exactly("/{id}/{1}"));
}
