using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

/// <summary>The written scenes, which no change of the random stories can lose.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SceneTests
{
    internal const string Seeds = "1-2";

    public static TheoryData<string> Scenes => [.. Enum.GetNames<Scene>()];

    [Theory]
    [MemberData(nameof(Scenes))]
    public async Task Cluster_InAScene_KeepsEveryPromise(string scene)
    {
        var output = await SimulatedSeeds.RunAsync("--scene", scene, "--seeds", Seeds, "--no-progress", "--no-shrink");

        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
        Assert.Matches(@"\bAsk\w* [1-9]", output);
    }
}
