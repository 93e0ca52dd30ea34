using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

public sealed class UrlPlaceholderTests
{
    [Theory]
    [InlineData("/hook/{user}", "{user}")]
    [InlineData("/hook/${user}/new", "${user}")]
    [InlineData("/hook/{{user}}", "{{user}}")]
    [InlineData("/hook/{{.Key}}", "{{.Key}}")]
    [InlineData("/hook/{0}/{1}", "{0}")]
    [InlineData("/hook?token=secret&to={user}", "{user}")]
    [InlineData("/hook?token=${HOOK_TOKEN}", "${HOOK_TOKEN}")]
    [InlineData("/hook/:user", ":user")]
    [InlineData("/hook/<user>/new", "<user>")]
    [InlineData("/hook?to=$user&a=b", "$user")]
    public void Url_WithAPlaceholder_LoadsWithAWarningThatShowsOnlyThePlaceholder(string target, string placeholder)
    {
        var rules = Read($"https://example.com{target}");

        var warning = Assert.Single(RuleWarnings.Of(new RuleSet(rules).Rules));

        Assert.Contains($"'{placeholder}'", warning.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hook", warning.Message, StringComparison.Ordinal);
        Assert.Contains(StateEffects.Between([], rules), effect => effect.Code == "likely-mistake");
    }

    [Theory]
    [InlineData("https://example.com/hook/user")]
    [InlineData("https://example.com/hook/%7Buser%7D")]
    [InlineData("https://example.com/hook?filter={\"kind\":\"mail\"}")]
    [InlineData("https://example.com/odata/$batch")]
    [InlineData("https://example.com/v1/messages:user")]
    [InlineData("https://example.com/:users")]
    [InlineData("http://[::1]:9000/hook")]
    public void Url_WithoutAPlaceholder_HasNoWarning(string url) => Assert.Empty(RuleWarnings.Of(Read(url)));

    [Theory]
    [InlineData("https://{user}.example.com/hook")]
    [InlineData("https://example.com:{port}/hook")]
    [InlineData("https://{{host}}/hook")]
    [InlineData("${HOOK_URL}")]
    public void Url_ThatAPlaceholderMakesInvalid_IsAFaultThatNamesIt(string url)
    {
        var fault = Assert.Single(Assert.Throws<InvalidRulesException>(() => Read(url)).Faults);

        Assert.Equal("rules[0].deliver.url", fault.Path);
        Assert.Contains("placeholder", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Messages_AboutPlaceholders_NameTheFix()
    {
        var warning = Assert.Single(RuleWarnings.Of(Read("https://example.com/{user}")));
        var fault = Assert.Single(Assert.Throws<InvalidRulesException>(() => Read("https://{user}.example.com/")).Faults);

        ApprovedMessages.Expect("in the path", warning.ToString());
        ApprovedMessages.Expect("in the host", fault.Message);
    }

    private static IReadOnlyList<Rule> Read(string url) => RuleFileReader.Read($$"""
        version: 1
        rules:
          - id: mail
            only-by-name: true
            key: [user]
            limit: { algorithm: queue, capacity: 1, drain: 1/s }
            deliver: { url: '{{url}}' }
        """);
}
