using System.Text.Json;

namespace Throttle.Tests.Cluster.Processes;

/// <summary>A short form of the measurements in docs/measurements.md.</summary>
[Trait("Category", "Exhaustive")]
public sealed class FaultTests
{
    /// <summary>The program of Tests/Harness. Its folder is like that of the tests, …/bin/Release/net11.0/, because both are built in the same way.</summary>
    internal static string Harness { get; } = Path.Combine(
        Repository.Root,
        "Tests",
        "Harness",
        "bin",
        Path.GetRelativePath(Path.Combine(AppContext.BaseDirectory, "..", ".."), AppContext.BaseDirectory),
        "Throttle.Tests.Harness.dll");

    [FaultFact]
    public async Task Silo_CutOffFromEverybody_IsReplacedAndStopsGranting()
    {
        // The stated bounds follow from the time-outs of production, and hold at any speed.
        await using var run = TestProcess.Start("env", "-u", TestProcess.HookVariable, "dotnet", Harness, "fault", "alone", "13");

        // On a busy machine, the start of the silos alone takes most of the usual time.
        Assert.True(await run.WaitForExitAsync(2 * Patience.OfTest) == 0, run.Error);
        var durabilities = JsonDocument.Parse(run.Output).RootElement.EnumerateArray().ToArray();
        Assert.Equal(2, durabilities.Length);
        Assert.All(durabilities, figures =>
        {
            Assert.InRange(Number(figures, "Admitted"), 1, double.MaxValue);
            Assert.InRange(Number(figures, "Beyond"), 0, Number(figures, "StatedBeyond"));

            // The load ends when every bucket has answered for some seconds, or after two minutes without that.
            Assert.InRange(Number(figures, "BackAfterSeconds"), 0, 100);
        });
    }

    [FaultFact]
    public async Task Silo_AloneLosesItsStoreForGood_LeavesOnceAndLosesNoWork()
    {
        await using var run = TestProcess.Start("env", "-u", TestProcess.HookVariable, "dotnet", Harness, "fault", "store", "40");

        Assert.True(await run.WaitForExitAsync(3 * Patience.OfTest) == 0, run.Error);
        var figures = JsonElement.Parse(run.Output);
        Assert.Equal("[1]", figures.GetProperty("Exits").GetRawText());
        Assert.Equal(0, Number(figures, "LostItems"));
    }

    private static double Number(JsonElement figures, string name) => figures.GetProperty(name).GetDouble();
}
