namespace Throttle.Tests.Simulation;

public sealed class WaitTests
{
    [Fact]
    public Task Callers_UnderSeveralRules_KeepEachAndLoseNoTime() => RunAsync("1-40", count: 40);

    [Fact]
    [Trait("Category", "Exhaustive")]
    public Task Callers_InManyStories_KeepEachRuleAndLoseNoTime() => RunAsync("41-400", count: 360);

    [Theory]
    [InlineData("573,699,100670", 3)]
    [InlineData("2200030,2200353,2201558", 3)] // Bookings and withdrawn requests through a restart.
    [InlineData("2204263,2204763,2207881,2222581,2241343,2400662", 6)] // Callers that find no lease at their instant.
    [InlineData("2200702,2201262,2201303,2300123,2300703", 5)] // Callers that book while others still ask for the present.
    [InlineData("2300474,2301214,2303074,4058,5778,22358,31890", 7)] // Answers and returns that a restart delays.
    [InlineData("2600801,2702823,2702901,2709961,2725301,2826423,2826883", 7)] // Callers of several processes that race for an instant.
    [InlineData("2844662", 1)] // A window whose start moves, because a caller finds no lease at its instant.
    [InlineData("3100938", 1)] // A crash delays the answer to a caller that waits out its delay itself.
    [InlineData("3750518", 1)] // A caller with a lease looks at a fair share in which another member has booked.
    [InlineData("1910,3154", 2)] // Callers in the line of a queue whose silo stops.
    public Task Callers_InRareStories_KeepEachRuleAndLoseNoTime(string seeds, int count) => RunAsync(seeds, count);

    private static async Task RunAsync(string seeds, int count)
    {
        var output = await SimulatedSeeds.RunAsync("waits", "--seeds", seeds);

        Assert.True(output.Contains($"{count} seeds, 0 broken", StringComparison.Ordinal), output);
    }
}
