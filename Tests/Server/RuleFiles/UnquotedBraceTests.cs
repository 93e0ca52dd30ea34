using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

public sealed class UnquotedBraceTests
{
    [Theory]
    [InlineData("{ path: /users/{id} }", "/users/{id}")]
    [InlineData("{path: /users/{id}}", "/users/{id}")]
    [InlineData("{ path: /{org}/v{n}/a.json, method: GET }", "/{org}/v{n}/a.json")]
    [InlineData("{ path: ['/a/{id}',/b/{id}] }", "/b/{id}")]
    [InlineData("\r\n  path: [/a, /b/{id}/c]", "/b/{id}/c")]
    [InlineData("{ path: /b/[id] }", "/b/[id]")]
    public void Parse_BracesInAFlowValue_SaysToQuoteIt(string match, string value)
    {
        var text = $"id: a\nmatch: {match}\nkey: [ip]\n";

        var thrown = Assert.Throws<InvalidRulesException>(() => RuleTree.Parse(text));

        Assert.Contains($"write '{value}' in quotes", thrown.Message, StringComparison.Ordinal);
        Assert.NotNull(RuleTree.Parse(text.Replace(value, $"'{value}'", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("match: { path: '/a/{id}' method: GET }")]
    [InlineData("path: /a/{id}\nkey: [ip")]
    [InlineData("rule: { match:{path: /a} }}")]
    public void Parse_OtherFault_DoesNotBlameTheBraces(string text) =>
        Assert.DoesNotContain("quotes", Assert.Throws<InvalidRulesException>(() => RuleTree.Parse(text)).Message, StringComparison.Ordinal);
}
