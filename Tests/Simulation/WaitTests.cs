namespace Throttle.Tests.Simulation;

public sealed class WaitTests
{
    [Fact]
    public Task Callers_UnderSeveralRules_KeepEachAndLoseNoTime() => RunAsync(seeds: 40);

    [Fact]
    [Trait("Category", "Exhaustive")]
    public Task Callers_InManyStories_KeepEachRuleAndLoseNoTime() => RunAsync(seeds: 400);

    private static async Task RunAsync(int seeds)
    {
        var output = await SimulatedSeeds.RunAsync("waits", "--seeds", $"1-{seeds}");

        Assert.True(output.Contains($"{seeds} seeds, 0 broken", StringComparison.Ordinal), output);
    }
}
