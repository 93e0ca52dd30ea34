using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

public sealed class SeedRangeTests
{
    [Theory]
    [InlineData("17", "17")]
    [InlineData("3-3", "3")]
    [InlineData("1-3,119,7-8", "1 2 3 119 7 8")]
    [InlineData("18446744073709551614-", "18446744073709551614 18446744073709551615")]
    public void Parse_Ranges_YieldsEachSeedAlsoAfterPrinting(string text, string expected)
    {
        ulong[] seeds = [.. Seeds.Parse(text)];
        ulong[] again = [.. Seeds.Parse(Seeds.Parse(text).ToString())];

        Assert.Equal(expected, string.Join(' ', seeds));
        Assert.Equal(seeds, again);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1,")]
    [InlineData("1,x")]
    [InlineData("4-3")]
    public void Parse_NoRange_Fails(string text) => Assert.Throws<FormatException>(() => Seeds.Parse(text));
}
