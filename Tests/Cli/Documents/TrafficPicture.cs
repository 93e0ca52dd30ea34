namespace Throttle.Tests.Cli.Documents;

/// <summary>Draws requests as an SVG: a column for each second, with a filled mark if a request passes and a hollow one if not.</summary>
internal static class TrafficPicture
{
    private const int Seconds = 40;
    private const int Left = 12;
    private const int Axis = 128;
    private const int Step = 10;
    private const int MarkSize = 7;

    public static string Draw(IReadOnlyList<Request> requests)
    {
        // The white background keeps the picture readable on dark pages.
        string[] lines =
        [
            """<svg xmlns="http://www.w3.org/2000/svg" width="636" viewBox="0 0 424 152" font-family="sans-serif" font-size="12">""",
            """<rect width="424" height="152" rx="6" fill="#fff"/>""",
            .. DrawLegend(requests),
            .. DrawAxis(),
            .. DrawColumns(requests),
            "</svg>\n",
        ];
        return string.Join('\n', lines);
    }

    private static IEnumerable<string> DrawLegend(IReadOnlyList<Request> requests)
    {
        var x = Left;
        foreach (var outcome in requests.GroupBy(OutcomeOf).OrderBy(group => group.Key.Name, StringComparer.Ordinal))
        {
            yield return DrawMark(x, y: 12, outcome.Key, isRound: false);
            yield return $"""<text x="{x + 13}" y="20">{outcome.Count()} {outcome.Key.Name}</text>""";
            x += 10 * Step;
        }
    }

    private static IEnumerable<string> DrawAxis()
    {
        yield return $"""<path d="M{Left} {Axis}h{Seconds * Step}" stroke="#777"/>""";
        for (var second = 0; second < Seconds; second += 10)
        {
            var x = Left + (second * Step);
            yield return $"""<path d="M{x} 30V{Axis + 16}" stroke="#ccc" stroke-width=".5"/>""";
            yield return $"""<text x="{x + 3}" y="{Axis + 15}">{second} s</text>""";
        }
    }

    /// <summary>A delayed request stands at the second in which it goes.</summary>
    private static IEnumerable<string> DrawColumns(IReadOnlyList<Request> requests)
    {
        foreach (var column in requests.GroupBy(request => request.Second + request.DelaySeconds))
        {
            Assert.InRange(column.Key, 0, Seconds - 1);
            var x = Left + (column.Key * Step) + 2;
            var y = Axis;
            foreach (var request in column.OrderByDescending(request => request.IsAllowed))
            {
                y -= Step;
                yield return DrawMark(x, y, OutcomeOf(request), request.IsRound);
            }
        }
    }

    private static string DrawMark(int x, int y, Outcome outcome, bool isRound)
    {
        var radius = isRound ? MarkSize : 0;
        var colors = $"fill=\"{outcome.Fill}\" stroke=\"{outcome.Stroke}\"";
        return $"""<rect x="{x}" y="{y}" width="{MarkSize}" height="{MarkSize}" rx="{radius}" {colors}/>""";
    }

    private static Outcome OutcomeOf(Request request) => request switch
    {
        { IsAllowed: false } => new("refused", Fill: "none", Stroke: "#c2410c"),
        { DelaySeconds: > 0 } => new("delayed", Fill: "#93c5fd", Stroke: "#1d4ed8"),
        _ => new("allowed", Fill: "#1d4ed8", Stroke: "#1d4ed8"),
    };

    public sealed record Request(int Second, bool IsRound, bool IsAllowed, int DelaySeconds);

    private sealed record Outcome(string Name, string Fill, string Stroke);
}
