using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation;

/// <summary>A few seeds of each mode, for <c>./test</c>. <c>./check</c> runs the long ranges, whose category is <c>Exhaustive</c>.</summary>
public sealed class FirstSeedsTests
{
    [Theory]
    [InlineData(nameof(SiloMode.Awake), true)]
    [InlineData(nameof(SiloMode.Sleeping), false)]
    [InlineData(nameof(SiloMode.LongTail), false)]
    public async Task Cluster_WithFaultsOfTheFirstSeeds_KeepsEveryPromise(string mode, bool isBook)
    {
        var output = await SimulatedSeeds.RunAsync("--mode", mode, $"--book={isBook}", "--seeds", "1-3", "--no-progress");

        Assert.True(output.Contains("3 seeds, ", StringComparison.Ordinal), output);
        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
    }
}
