using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation;

/// <summary>A few seeds of each mode. <c>./test</c> runs one mode, and <c>./check</c> the others and the long ranges.</summary>
public sealed class FirstSeedsTests
{
    [Fact]
    public Task SleepingCluster_WithFaultsOfTheFirstSeeds_KeepsEveryPromise() =>
        Cluster_WithFaultsOfTheFirstSeeds_KeepsEveryPromise(nameof(SiloMode.Sleeping), isBook: false);

    [Theory]
    [Trait("Category", "Exhaustive")]
    [InlineData(nameof(SiloMode.Awake), true)]
    [InlineData(nameof(SiloMode.LongTail), false)]
    public async Task Cluster_WithFaultsOfTheFirstSeeds_KeepsEveryPromise(string mode, bool isBook)
    {
        var output = await SimulatedSeeds.RunAsync("--mode", mode, $"--book={isBook}", "--seeds", "1-3", "--no-progress");

        Assert.True(output.Contains("3 seeds, ", StringComparison.Ordinal), output);
        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
    }
}
