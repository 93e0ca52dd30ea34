using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Throttle.Server.Access;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>
/// Runs lines of text against a server. A line is a comment, <c>start INSTANT</c>, or <c>METHOD PATH BODY</c> after an optional prefix:
/// <c>as NAME</c> chooses the token, <c>once KEY</c> sends an <c>Idempotency-Key</c>, <c>until TEXT</c> repeats the request until the answer has
/// the text, and <c>keep NAME</c> saves the answer's hold or lease as <c>&lt;NAME&gt;</c>.
/// </summary>
internal sealed partial class Script(FixtureServer server) : IDisposable
{
    /// <summary>Begins a line that holds the status and the body of the answer to the line above it.</summary>
    public const string AnswerMark = "  => ";

    private readonly HttpClient _http = new();

    [GeneratedRegex(
        @"^(as (?<as>\S+) |once (?<once>\S+) |until (?<until>\S+) |keep (?<keep>\S+) )?(?<method>[A-Z]+) (?<path>/\S+)( (?<body>.+))?$",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Request { get; }

    public static string TokenOf(string name) => AccessToken.Prefix + name.PadRight(43, '0');

    /// <returns>The answer; null if the line is no request.</returns>
    public async Task<(int Status, JsonNode Body)?> RunAsync(string line)
    {
        if (line is "" or ['#', ..])
        {
            return null;
        }

        if (line.Split(' ') is ["start", var instant])
        {
            await server.StartAsync(DateTimeOffset.Parse(instant, CultureInfo.InvariantCulture));
            return null;
        }

        var filled = server.Texts.Aggregate(line, (text, kept) => text.Replace($"<{kept.Key}>", kept.Value, StringComparison.Ordinal));
        var request = Request.Match(filled) is { Success: true } match ? match.Groups : throw new FormatException($"This line is no request: {line}");
        var (status, body) = (0, "");
        await Eventually.IsTrueAsync(
            async () =>
            {
                (status, body) = await SendAsync(request);
                return body.Contains(request["until"].Value, StringComparison.Ordinal);
            },
            filled);
        if (request["keep"].Success)
        {
            var answer = JsonNode.Parse(body)!;
            server.Texts.Add(request["keep"].Value, (string?)(answer["hold"] ?? answer["lease"]) ?? throw new InvalidOperationException($"{line} gave nothing to keep: {body}"));
        }

        return (status, JsonNode.Parse(server.Texts.Aggregate(body, (text, kept) => text.Replace(kept.Value, $"<{kept.Key}>", StringComparison.Ordinal)))!);
    }

    public void Dispose() => _http.Dispose();

    private async Task<(int Status, string Body)> SendAsync(GroupCollection line)
    {
        using var request = new HttpRequestMessage(new(line["method"].Value), new Uri(server.Address, line["path"].Value));
        request.Headers.Authorization = new("Bearer", TokenOf(line["as"].Success ? line["as"].Value : "operator"));
        request.Content = line["body"].Success ? new StringContent(line["body"].Value, Encoding.UTF8, "application/json") : null;
        if (line["once"].Success)
        {
            request.Headers.Add("Idempotency-Key", line["once"].Value);
        }

        using var answer = await _http.SendAsync(request);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync() is { Length: > 0 } body ? body : "{}");
    }
}
