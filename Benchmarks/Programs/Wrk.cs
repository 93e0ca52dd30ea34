using System.Globalization;
using System.Text.RegularExpressions;
using Throttle.Benchmarks.Measuring;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>The HTTP load generator wrk. Each connection sends the next request, for another key, as soon as it has an answer.</summary>
internal sealed partial class Wrk : IDisposable
{
    private const int Keys = 10_000;

    // The script creates all requests before the clock starts. 7919 and the number of keys have no common divisor, so every key occurs.
    private static readonly string Script = FormattableString.Invariant($$$"""
        local requests, next = {}, 0
        function init(args)
          for i = 1, {{{Keys}}} do
            local user = string.format("user-%07d", (i * 7919) % {{{Keys}}})
            if args[1] == "POST" then
              requests[i] = wrk.format("POST", "/v1/acquire", {["Content-Type"] = "application/json"}, '{"attributes":{"user":"' .. user .. '"}}')
            else
              requests[i] = wrk.format("GET", "/answer?user=" .. user)
            end
          end
        end
        function request()
          next = next % {{{Keys}}} + 1
          return requests[next]
        end
        """);

    private readonly string _script = Path.GetTempFileName();

    /// <summary>Writes the script for wrk.</summary>
    public Wrk() => File.WriteAllText(_script, Script);

    /// <summary>A server that is asked for permits.</summary>
    /// <param name="name">Its name in the tables.</param>
    /// <param name="server">The server.</param>
    /// <param name="connections">How many ask at once.</param>
    /// <param name="method">POST for <c>/v1/acquire</c>, GET for a server that takes the user from the address.</param>
    public Contender Ask(string name, RunningServer server, int connections, string method = "POST") => new(name, server.Processes, async time =>
    {
        // It knows whole seconds only.
        var seconds = Math.Max(1, (int)time.TotalSeconds);
        var printed = await InstalledPrograms.RunAsync(
            "wrk", "-t", "1", "-c", ServerProcess.Text(connections), "-d", ServerProcess.Text(seconds), "-s", _script, $"http://127.0.0.1:{server.HttpPort}", "--", method);
        var total = Total().Match(printed);
        return total.Success && !printed.Contains("Non-2xx", StringComparison.Ordinal) && !printed.Contains("Socket errors", StringComparison.Ordinal)
            ? new(double.Parse(total.Groups["requests"].ValueSpan, CultureInfo.InvariantCulture), double.Parse(total.Groups["seconds"].ValueSpan, CultureInfo.InvariantCulture))
            : throw new InvalidOperationException($"wrk printed: {printed}");
    });

    /// <inheritdoc/>
    public void Dispose() => File.Delete(_script);

    [GeneratedRegex("""(?<requests>\d+) requests in (?<seconds>[\d.]+)s""", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Total();
}
