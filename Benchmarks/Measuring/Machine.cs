using System.Globalization;
using System.Runtime.InteropServices;

namespace Throttle.Benchmarks.Measuring;

/// <summary>Describes the machine in one line.</summary>
internal static class Machine
{
    /// <summary>Returns the processor, memory, system and runtime, and how busy the machine is during the next second.</summary>
    /// <param name="document">The page for the line. The line does not repeat a size, system and runtime that the page names.</param>
    public static async Task<string> DescribeAsync(string document)
    {
        var before = ReadTicks();
        await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        var after = ReadTicks();
        var load = after.All == before.All ? "load unknown" : $"{100 - (100 * (after.Idle - before.Idle) / (after.All - before.All))} % busy before the run";
        var gigabytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (1 << 30);
        var processors = string.Create(CultureInfo.InvariantCulture, $"{Environment.ProcessorCount} processors");
        var software = $"{RuntimeInformation.OSDescription}, {RuntimeInformation.FrameworkDescription}";
        var system = string.Create(CultureInfo.InvariantCulture, $"{gigabytes:N0} GiB, {software}");
        var isDescribed = document.Contains($"The machine has {processors}, {system}.", StringComparison.Ordinal);
        return isDescribed ? $"{Processor()}; {load}" : $"{processors} ({Processor()}), {system}; {load}";
    }

    private static string Processor() => ReadLines("/proc/cpuinfo")
        .Where(line => line.StartsWith("model name", StringComparison.Ordinal))
        .Select(line => line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim())
        .FirstOrDefault(RuntimeInformation.ProcessArchitecture.ToString());

    // The load average would still show the scenario before this one.
    private static (long Idle, long All) ReadTicks() => ReadLines("/proc/stat")
        .Select(line => Array.ConvertAll(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..9], ticks => long.Parse(ticks, CultureInfo.InvariantCulture)))
        .Select(ticks => (ticks[3], ticks.Sum()))
        .FirstOrDefault();

    private static IEnumerable<string> ReadLines(string file) => File.Exists(file) ? File.ReadLines(file) : [];
}
