using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace Throttle.Tests.Cluster.Processes;

/// <summary>Counts bytes in a process of its own, where no other test allocates.</summary>
[Trait("Category", "Exhaustive")]
public sealed class KeyCostTests
{
    /// <summary>A plain <c>dotnet test</c> builds Debug, in which each call of an async method allocates.</summary>
    private static bool IsDebug => typeof(KeyCostTests).Assembly.GetCustomAttribute<DebuggableAttribute>()!.IsJITOptimizerDisabled;

    [Theory]
    [InlineData("first-request", 10_000, 25_000, 31_000)]
    [InlineData("first-request-long-tail", 10_000, 14_000, 16_000)]
    [InlineData("sleeping-row", 40_000, 250, 250)]
    [InlineData("sleeping-row-long-tail", 40_000, 250, 250)]
    public async Task RareKey_OnAServerWithData_CostsNoMoreBytesThanItsBudget(string what, int keys, int optimized, int inDebug)
    {
        var budget = IsDebug ? inDebug : optimized;

        Assert.InRange(await CountAsync(what, keys), budget / 2, budget);
    }

    [Theory]
    [InlineData("grain-call", 1_470)]
    [InlineData("request-with-id", 1_380)]
    public async Task WarmKey_CostsNoMoreBytesThanItsBudget(string what, int optimized) =>
        Assert.InRange(await CountAsync(what, 10_000), optimized / 2, IsDebug ? 4 * optimized : optimized);

    private static async Task<double> CountAsync(string what, int keys)
    {
        // Code that is not optimized yet allocates more, and a busy machine optimizes it later.
        await using var run = TestProcess.StartOptimized("dotnet", FaultTests.Harness, "key-cost", what, $"{keys}");

        Assert.True(await run.WaitForExitAsync() == 0, run.Error);
        return double.Parse(run.Output.TrimEnd().Split('\n')[^1], CultureInfo.InvariantCulture);
    }
}
