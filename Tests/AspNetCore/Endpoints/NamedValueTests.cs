using Throttle.AspNetCore.Requests;
using Throttle.Core.Outlines;
using Throttle.Core.Rules;

namespace Throttle.Tests.AspNetCore.Endpoints;

/// <summary>A server compares its rules with the paths of a caller that may not read them. The answers must not spell a pattern.</summary>
public sealed class NamedValueTests
{
    [Theory]
    [InlineData("/hook/s{x}", "/hook/t{x}")]
    [InlineData("/hook/{x}et", "/hook/{x}ex")]
    [InlineData("/hook/{x}cr{y}", "/hook/{x}cx{y}")]
    public void Guess_AtAPieceOfASegment_GetsTheSameAnswerRightOrWrong(string right, string wrong)
    {
        Assert.Equal(IsNamed([HandlerOf(right, "/other/{x}")]), IsNamed([HandlerOf(wrong, "/other/{x}")]));

        var whole = HandlerOf("/hook/{x}", "/other/{x}");
        Assert.True(IsNamed([whole]));
        Assert.Equal(IsNamed([whole, HandlerOf(right)]), IsNamed([whole, HandlerOf(wrong)]));
    }

    [Theory]
    [InlineData("/hook/{")]
    [InlineData("/hook/{x}\\")]
    [InlineData("/hook/{}")]
    [InlineData("{x}")]
    public void Pattern_ThatIsMalformed_NamesNoValue(string pattern) => Assert.False(IsNamed([HandlerOf(pattern, "/other/{x}")]));

    private static bool IsNamed(HandlerPath[][] handlers) =>
        new RuleCoverage(new(handlers, [], [], IgnoredSpelling.None)).FindPartial(SiteApp.Twice("path", "/hook/secret")) is not null;

    private static HandlerPath[] HandlerOf(params string[] patterns) =>
        [.. patterns.Select(pattern => new HandlerPath("any", pattern, "/none/~", Values: 1, [], ReadsQuery: false, []))];
}
