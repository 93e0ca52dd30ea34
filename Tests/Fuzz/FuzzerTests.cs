namespace Throttle.Tests.Fuzz;

/// <summary>The fuzzer, as a process.</summary>
[Trait("Category", "Exhaustive")]
public sealed class FuzzerTests
{
    private static readonly string Fuzzer = typeof(FuzzerTests).Assembly.Location;

    [Fact]
    public async Task Run_FaultBehindFourSteps_IsFoundShrunkAndSeenAgain()
    {
        using var folder = new TempFolder();
        var search = await TestProcess.RunAsync("dotnet", Fuzzer, "maze", "--seed", "1", "--runs", "200000", "--time", "1h", "--folder", folder.Root);
        Assert.Equal(1, search.ExitCode);
        Assert.Contains("This is the exit of the maze.", search.Output, StringComparison.Ordinal);

        var found = Assert.Single(Directory.GetFiles(folder.PathOf("maze/failed")));
        Assert.Equal("exit", await File.ReadAllTextAsync(found));

        var replay = await TestProcess.RunAsync("dotnet", Fuzzer, "replay", "maze", found);
        Assert.Equal(1, replay.ExitCode);
        Assert.Contains("This is the exit of the maze.", replay.Output, StringComparison.Ordinal);
    }
}
