using System.Globalization;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>Starts this program as a separate process, so that its heap contains only the measured objects.</summary>
internal static class OwnProcess
{
    /// <summary>The command that starts this program.</summary>
    public static string[] Command { get; } = ["dotnet", typeof(OwnProcess).Assembly.Location];

    /// <summary>Runs this program with other arguments, and returns the number that it prints.</summary>
    public static async Task<double> MeasureAsync(params string[] arguments) =>
        double.Parse((await InstalledPrograms.RunAsync(Command[0], [Command[1], .. arguments])).AsSpan().Trim(), CultureInfo.InvariantCulture);
}
