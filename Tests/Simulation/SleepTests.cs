using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

/// <summary>The stories and the account book on silos whose buckets sleep.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SleepTests
{
    internal const string Seeds = "1-30";

    [Theory]
    [InlineData(nameof(SiloMode.Sleeping), false)]
    [InlineData(nameof(SiloMode.Sleeping), true)]
    [InlineData(nameof(SiloMode.LongTail), false)]
    [InlineData(nameof(SiloMode.LongTail), true)]
    public async Task Cluster_WhoseBucketsSleep_KeepsEveryPromise(string mode, bool isBook)
    {
        var output = await SimulatedSeeds.RunAsync("--mode", mode, $"--book={isBook}", "--seeds", Seeds, "--no-progress", "--enough", "1");

        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
        Assert.Matches(isBook ? "Crash [1-9]" : $"{nameof(StartSilo)} [1-9]", output);
    }

    [Fact]
    public async Task Book_WhoseCallsWaitForAShardAndEndTheirActivation_KeepsEveryPromise() =>
        Assert.Contains(", 0 violations", await SimulatedSeeds.RunAsync("--mode", "LongTail", "--book", "--seeds", "1102404"), StringComparison.Ordinal);

    [Theory]
    [InlineData(nameof(SiloMode.Sleeping), "810017,810149,830073,830933,831093,851192,851617,851664,851990,901020,921506,940375,961965,1050688,1090816")]
    [InlineData(nameof(SiloMode.LongTail), "820019,820304,840920,841319,910212,910590,931050,931232,951875,970125,981200,981955")]
    [InlineData(nameof(SiloMode.LongTail), "1030897,1040219,1040360,1060502,1081717,1080095,1330294,1371694,1371894,1420598")]
    public async Task Story_ThatHasFoundAFault_KeepsEveryPromise(string mode, string seeds)
    {
        var output = await SimulatedSeeds.RunAsync("--mode", mode, "--seeds", seeds, "--no-progress", "--no-shrink");

        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
    }
}
