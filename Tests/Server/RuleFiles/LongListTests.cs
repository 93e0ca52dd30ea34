using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

public sealed class LongListTests
{
    [Theory]
    [InlineData(ConditionKind.Matches)]
    [InlineData(ConditionKind.Not)]
    public void Networks_ByTheThousand_AreWrittenOneOnALineAndReadAgain(ConditionKind kind)
    {
        var networks = Enumerable.Range(0, 10_000).Select(i => i % 2 == 0 ? $"10.{i / 256}.{i % 256}.0/24" : $"2001:db8:{i:x}::/48");
        var rule = LimitBy.TokenBucket("cloud", 1, "1/h") with { Match = [new("ip", [.. networks]) { Kind = kind }, new("path", "/a")] };

        var text = RuleFileWriter.Write([rule]);

        Assert.InRange(text.Split('\n').Length, 10_000, 10_020);
        Assert.Equal(rule, Assert.Single(RuleFileReader.Read(text)));
    }
}
