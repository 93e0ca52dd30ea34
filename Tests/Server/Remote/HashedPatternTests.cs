using Throttle.Core.Rules.Patterns;
using Throttle.Remote.Messages;

namespace Throttle.Tests.Server.Remote;

public sealed class HashedPatternTests
{
    private static readonly string[] PartsOfPatterns = ["a", "b", "ab", "/", "*", "*", "**", @"\*", @"\\", "ü", "1.2"];
    private static readonly string[] PartsOfValues = ["a", "b", "ab", "/", "*", @"\", "ü", "1.2"];

    [Theory]
    [InlineData("header")]
    [InlineData("agent")]
    public void Patterns_Hashed_MatchTheSameValues(string attribute)
    {
        var random = new Random(7);
        var matches = 0;
        for (var round = 0; round < 2_000; round++)
        {
            var text = string.Concat(random.GetItems(PartsOfPatterns, random.Next(1, 6)));
            var plain = Pattern.Parse(text, hasSegments: attribute != "agent");
            var hashed = new HashedPattern(HashedPattern.Write(text, "rule"), "rule", attribute);
            for (var values = 0; values < 50; values++)
            {
                var value = string.Concat(random.GetItems(PartsOfValues, random.Next(5)));
                Assert.True(plain.IsMatch(value) == hashed.IsMatch(value), $"'{text}' and '{value}'");
                matches += plain.IsMatch(value) ? 1 : 0;
            }
        }

        Assert.InRange(matches, 5_000, 50_000);
    }

    [Fact]
    public void Network_StaysANetwork()
    {
        var hashed = new HashedPattern(HashedPattern.Write("10.0.0.0/8", "rule"), "rule", "client");

        Assert.True(hashed.IsMatch("10.1.2.3"));
        Assert.False(hashed.IsMatch("11.1.2.3"));
    }
}
