using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

/// <summary>Every promise holds for a fixed set of seeds. The output of a failed one has a short story, and a command that runs it again.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SeedTests(SimulatedSeeds seeds) : IClassFixture<SimulatedSeeds>
{
    public static TheoryData<int> Seeds => [.. SimulatedSeeds.All];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Cluster_WithFaultsOfASeed_KeepsEveryPromise(int seed)
    {
        var report = seeds[seed];
        Assert.True(report.StartsWith($"seed {seed}: kept", StringComparison.Ordinal), report);
    }

    /// <summary>Asking a bucket directly and taking permits ahead are faster ways to the same answers.</summary>
    [Fact]
    public async Task Cluster_WithoutTheFasterWays_KeepsEveryPromise()
    {
        var output = await SimulatedSeeds.RunAsync("--seeds", "1-15", "--by-message", "--no-progress");

        Assert.True(output.Contains("\n15 seeds, ", StringComparison.Ordinal) && output.Contains(", 0 violations", StringComparison.Ordinal), output);
    }

    [Fact]
    public void Seeds_Together_HaveEveryKindOfStep()
    {
        var kinds = typeof(Step).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Step)) && !type.IsAbstract).Select(type => type.Name).ToArray();

        Assert.NotEmpty(kinds);

        // Only the stories of SleepTests begin with one silo, and that test looks for their joins.
        string[] elsewhere = [nameof(StartSilo), .. OutageTests.Kinds];
        Assert.All(kinds.Except(elsewhere, StringComparer.Ordinal), kind => Assert.Matches($@"\b{kind} [1-9]", seeds.Summary));
    }
}
