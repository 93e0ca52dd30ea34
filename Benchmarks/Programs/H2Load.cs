using System.Globalization;
using System.Text.RegularExpressions;
using Throttle.Benchmarks.Measuring;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>The HTTP/2 load generator h2load. Each connection has several requests in flight, all with the same body.</summary>
internal static partial class H2Load
{
    /// <summary>A path of a server that speaks HTTP/2 without encryption.</summary>
    /// <param name="name">Its name in the tables.</param>
    /// <param name="server">The server.</param>
    /// <param name="path">The path on the server's port for gRPC.</param>
    /// <param name="body">The body of each request.</param>
    /// <param name="load">The connections, and the requests in flight on each.</param>
    public static Contender Ask(string name, RunningServer server, string path, byte[] body, (int Connections, int Streams) load) => new(name, server.Processes, async time =>
    {
        var file = Path.GetTempFileName();
        await File.WriteAllBytesAsync(file, body);
        var seconds = Math.Max(1, (int)time.TotalSeconds);
        var printed = await InstalledPrograms.RunAsync(
            "h2load",
            "-c", ServerProcess.Text(load.Connections), "-m", ServerProcess.Text(load.Streams), "-D", ServerProcess.Text(seconds), "-d", file,
            "-H", $"content-type: application/{(path.Contains('.', StringComparison.Ordinal) ? "grpc" : "json")}", "-H", "te: trailers",
            $"http://127.0.0.1:{server.GrpcPort}{path}");
        File.Delete(file);
        var total = Total().Match(printed);
        return total.Success && total.Groups["failed"].Value == "0"
            ? new(double.Parse(total.Groups["answered"].ValueSpan, CultureInfo.InvariantCulture), seconds)
            : throw new InvalidOperationException($"h2load printed: {printed}");
    });

    [GeneratedRegex(
        """(?<failed>\d+) failed.*status codes: (?<answered>\d+) 2xx, 0 3xx, 0 4xx, 0 5xx""",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline | RegexOptions.CultureInvariant,
        matchTimeoutMilliseconds: 1000)]
    private static partial Regex Total();
}
