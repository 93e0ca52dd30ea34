using System.Text.Json;

namespace Throttle.Tests.Cluster.Processes;

/// <summary>A short form of the restarts in docs/measurements.md.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RestartTests
{
    private const int Burst = 5;

    [UnixFact]
    public Task ServerWithData_RestartedAndKilled_RefusesNoInnocentClient() => CheckAsync("SQLite");

    [RedisFact]
    public Task Cluster_RestartedAndKilled_RefusesNoInnocentClient() => CheckAsync("Redis");

    [UnixFact]
    public async Task Stop_ThatRunsOutOfTime_SaysSoAndExitsWith1()
    {
        using var folder = new TempFolder();
        await using var server = TestProcess.Start(
            "dotnet", Path.Combine(AppContext.BaseDirectory, "Throttle.Silo.dll"), "--data", folder.Root, "--drain-timeout", "0s",
            "--urls", "http://127.0.0.1:0", "--redis-port", "0", "--grpc-port", "0", "--gateway-port", "0");
        await server.WaitForOutputAsync("All data is kept in");

        server.Terminate();

        Assert.Equal(1, await server.WaitForExitAsync());
        Assert.Contains("longer than --drain-timeout allows", server.Error, StringComparison.Ordinal);
    }

    private static async Task CheckAsync(string store)
    {
        await using var run = TestProcess.Start("dotnet", FaultTests.Harness, "restart", store, "restart", "kill");

        Assert.True(await run.WaitForExitAsync(2 * Patience.OfTest) == 0, run.Error);
        var events = JsonSerializer.Deserialize<Figures[]>(run.Output)!;
        Assert.Equal([0, 1], events.Select(figures => figures.Crashes));
        Assert.All(events, figures =>
        {
            Assert.Equal((0, 0), (figures.Refused, figures.LinesWithKeys));
            Assert.True(figures.Innocent > 0 && figures.StrictExcess <= 0 && figures.Excess <= Burst * figures.Crashes, $"{figures}");
            Assert.True(figures.LogLines <= 20, run.Error);
        });
    }

    private sealed record Figures(int Crashes, int Innocent, int Refused, int Excess, int StrictExcess, int LogLines, int LinesWithKeys);
}
