using System.Globalization;

namespace Throttle.Testing.Spellings;

/// <summary>Sends request lines to a site as raw bytes.</summary>
/// <remarks>Each handler counts its runs, and names itself in the header <c>Handler</c>. <c>/runs?of=NAME</c> has the count.</remarks>
/// <param name="port">The port for visitors, which may be that of a proxy.</param>
/// <param name="backendPort">The port of the application itself.</param>
public sealed class SiteClient(int port, int backendPort)
{
    private const int ParallelRequests = 4;

    /// <summary>Returns the status of the answer, and the handler that ran; null if none did.</summary>
    public async Task<(int Status, string? Handler)> SendAsync(string line)
    {
        var (status, text) = await ExchangeAsync(port, line);
        return (status, FindHeader(text, "Handler"));
    }

    /// <summary>Sends the lines in any order, and returns the answers in the order of the lines.</summary>
    public async Task<(int Status, string? Handler)[]> SendAllAsync(IReadOnlyList<string> lines)
    {
        ArgumentNullException.ThrowIfNull(lines);
        var answers = new (int Status, string? Handler)[lines.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelRequests };
        await Parallel.ForAsync(0, lines.Count, options, async (i, _) => answers[i] = await SendAsync(lines[i]));
        return answers;
    }

    /// <summary>Asks the application how often a handler has run.</summary>
    public async Task<int> CountRunsAsync(string handler)
    {
        var (status, text) = await ExchangeAsync(backendPort, $"GET /runs?of={handler}");
        Assert.True(status == 200, text);
        return int.Parse(FindHeader(text, "Runs")!, CultureInfo.InvariantCulture);
    }

    private static Task<(int Status, string Text)> ExchangeAsync(int port, string line) =>
        RawHttp.SendAsync(port, line, $"Host: {PathSpellings.Host}", "Content-Length: 0").WaitAsync(Patience.OfTest);

    private static string? FindHeader(string answer, string name)
    {
        var headers = answer.Split("\r\n").TakeWhile(line => line.Length > 0);
        var header = headers.FirstOrDefault(line => line.StartsWith($"{name}: ", StringComparison.OrdinalIgnoreCase));
        return header?[(name.Length + 2)..];
    }
}
