using Throttle.Tests.Simulation.Stories.Outages;

namespace Throttle.Tests.Simulation;

/// <summary>The stories of concurrent deliveries to a receiver with outages.</summary>
public sealed class OutageTests
{
    internal const string Seeds = "1470001-1470040,1481097,1490346";

    /// <summary>The kinds of steps that only these stories have.</summary>
    internal static readonly string[] Kinds = [nameof(EditDelivery), nameof(FixAnswer), nameof(PutBack), nameof(RetryAll)];

    [Fact]
    [Trait("Category", "Exhaustive")]
    public Task Queues_InTheFirstStories_KeepEveryPromise() => CheckAsync("1470001-1470003");

    [Fact]
    [Trait("Category", "Exhaustive")]
    public Task Queues_InAllFixedStories_KeepEveryPromise() => CheckAsync(Seeds);

    private static async Task CheckAsync(string seeds)
    {
        var output = await SimulatedSeeds.RunAsync("--outages", "--seeds", seeds, "--steps", "1e9", "--no-progress", "--no-shrink");

        Assert.True(output.Contains(", 0 violations", StringComparison.Ordinal), output);
        Assert.All([.. Kinds, RetryAll.OfPages], kind => Assert.Matches($@"\b{kind} [1-9]", output));
    }
}
