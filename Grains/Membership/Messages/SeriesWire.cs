using Throttle.Core.Usage;

namespace Throttle.Grains.Membership;

/// <summary>The decisions of one silo over time; see <see cref="SeriesReport"/>.</summary>
/// <param name="Rules">The ids of the rules.</param>
/// <param name="Counts">Four lists for each rule: allowed, refused, refused by a shadow rule, and errors. The allowed and the refused requests
/// may follow, where version 0.1.0 does not look.</param>
/// <param name="AllowedLatencies">How long requests took that were allowed.</param>
/// <param name="RefusedLatencies">How long requests took that were refused.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.SeriesWire")]
internal sealed record SeriesWire(
    [property: Id(0)] string[] Rules,
    [property: Id(1)] long[][] Counts,
    [property: Id(2)] long[] AllowedLatencies,
    [property: Id(3)] long[] RefusedLatencies)
{
    private const int Lists = 4;

    /// <summary>Converts a report to its wire form.</summary>
    public static SeriesWire From(SeriesReport report) => new(
        [.. report.Rules.Select(series => series.Rule)],
        [
            .. report.Rules.SelectMany(series => new[] { series.Allowed, series.Refused, series.ShadowRefused, series.Errors }),
            .. report.Requests is { } requests ? new[] { requests.Allowed, requests.Refused } : [],
        ],
        report.AllowedLatencies,
        report.RefusedLatencies);

    /// <summary>Converts the wire form back to a report.</summary>
    public SeriesReport ToReport() => new(
        [.. Rules.Select((rule, i) => new RuleSeries(rule, Counts[Lists * i], Counts[(Lists * i) + 1], Counts[(Lists * i) + 2], Counts[(Lists * i) + 3]))],
        AllowedLatencies,
        RefusedLatencies)
    {
        Requests = Counts.AsSpan(Lists * Rules.Length) is [var allowed, var refused, ..] ? RuleSeries.OfRequests(allowed, refused) : null,
    };
}
