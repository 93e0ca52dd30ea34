using System.Text.Json;

namespace Throttle.Tests.Cluster.Processes;

/// <summary>A short form of the kills in docs/measurements.md.</summary>
[Trait("Category", "Exhaustive")]
public sealed class DataKillTests
{
    [UnixFact]
    public async Task ServerWithData_KilledUnderLoad_GrantsNothingTwiceAndLosesNothing()
    {
        await using var run = TestProcess.Start("dotnet", FaultTests.Harness, "kill", "5");

        // The server starts again after each kill. On a busy machine, that takes more than two minutes in all.
        Assert.True(await run.WaitForExitAsync(TimeSpan.FromMinutes(4.5)) == 0, run.Error);
        using var figures = JsonDocument.Parse(run.Output);
        Assert.All(["Granted", "Edits", "Items"], name => Assert.NotEqual(0, Number(name)));
        Assert.All(["Beyond", "LostEdits", "LostItems", "Misdelivered", "Damaged"], name => Assert.Equal((name, 0), (name, Number(name))));

        int Number(string name) => figures.RootElement.GetProperty(name).GetInt32();
    }
}
