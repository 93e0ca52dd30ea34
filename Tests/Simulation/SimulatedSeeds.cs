using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Throttle.Tests.Simulation;

/// <summary>Runs the fixed seeds once, in a process of their own, and keeps what it printed about each.</summary>
public sealed partial class SimulatedSeeds : IAsyncLifetime
{
    /// <summary>The seeds that <c>./check</c> runs. Each one above 100 has found a fault that the first 100 miss; add any other that does.</summary>
    public static readonly IReadOnlyList<int> All =
    [
        .. Enumerable.Range(1, 100),
        119, 121, 123, 453, 827, 867, 100128, 100214, 400074, 400912, 500188, 500299, 1340004, 1450050, 1450547, 1460144,
        1960006, 1960146, 1961154, 1962026, 1962156, 1963094, 1963186, 1963357, 1965080, 1967360, 1969286, 1969288,
        2070014, 2070091, 2070220,
    ];

    private readonly Dictionary<int, string> _reports = [];

    /// <summary>The output of the simulation for a seed.</summary>
    public string this[int seed] => _reports.GetValueOrDefault(seed, "The simulation ended before this seed.");

    /// <summary>How often each kind of step happened.</summary>
    public string Summary { get; private set; } = "";

    /// <summary>Runs simulations, and returns what they printed.</summary>
    public static async Task<string> RunAsync(params string[] args)
    {
        var start = SimulationCommand.Start(typeof(SimulatedSeeds).Assembly.Location, args);
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return output + await errors;
    }

    public async Task InitializeAsync()
    {
        var output = await RunAsync("--seeds", string.Join(',', All), "--steps", "1e9", "--no-progress");
        Summary = output[(output.LastIndexOf("Happened: ", StringComparison.Ordinal) + 1)..];
        foreach (var report in EachSeed().Split(output).Where(report => report.StartsWith("seed ", StringComparison.Ordinal)))
        {
            _reports.Add(int.Parse(report["seed ".Length..report.IndexOf(':', StringComparison.Ordinal)], System.Globalization.CultureInfo.InvariantCulture), report);
        }
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [GeneratedRegex("^(?=seed )", RegexOptions.Multiline)]
    private static partial Regex EachSeed();
}
