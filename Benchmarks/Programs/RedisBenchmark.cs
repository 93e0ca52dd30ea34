using System.Globalization;
using System.Text.RegularExpressions;
using Throttle.Benchmarks.Measuring;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>Redis' own load generator. Each of its connections sends a group of commands, and then waits for their answers.</summary>
internal static partial class RedisBenchmark
{
    private const int Connections = 50;
    private const int FirstRequests = 10_000;

    /// <summary>Returns a contender that sends the same command to a server again and again.</summary>
    /// <param name="name">The contender's name in the tables.</param>
    /// <param name="server">The server.</param>
    /// <param name="pipeline">The number of commands that a connection sends at once.</param>
    /// <param name="keys">The number of values of <c>__rand_int__</c>.</param>
    /// <param name="command">The command.</param>
    public static Contender Ask(string name, RunningServer server, int pipeline, int keys, params string[] command)
    {
        // redis-benchmark runs for a number of requests, not for a time. The last round's rate tells how many requests fill the time.
        var rate = 0d;
        return new(name, server.Processes, async time =>
        {
            var requests = rate == 0 ? FirstRequests : Math.Max(FirstRequests / 10, (int)(rate * time.TotalSeconds));
            rate = await MeasureAsync(
                ["-p", Text(server.RedisPort), "-q", "-c", Text(Connections), "-P", Text(pipeline), "-n", Text(requests), "-r", Text(keys), .. command]);
            return new(requests, requests / rate);
        });
    }

    private static async Task<double> MeasureAsync(string[] arguments)
    {
        var printed = await InstalledPrograms.RunAsync("redis-benchmark", arguments);
        var rates = RequestsPerSecond().Matches(printed);
        return rates.Count > 0 && !printed.Contains("rror", StringComparison.Ordinal)
            ? double.Parse(rates[^1].Groups["rate"].ValueSpan, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException($"redis-benchmark printed: {printed}");
    }

    private static string Text(int number) => ServerProcess.Text(number);

    [GeneratedRegex("""(?<rate>[\d.]+) requests per second""", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex RequestsPerSecond();
}
