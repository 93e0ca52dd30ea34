namespace Throttle.Core.Usage;

/// <summary>The decisions in a period of time.</summary>
/// <param name="Rules">The rules with decisions in that time, ordered by id.</param>
/// <param name="AllowedLatencies">How long requests took that were allowed, as counts for the buckets of <see cref="Latencies"/>.</param>
/// <param name="RefusedLatencies">The same for requests that were refused.</param>
/// <remarks>Latencies are those of a sample of all requests that cannot wait for permits.</remarks>
public sealed record SeriesReport(IReadOnlyList<RuleSeries> Rules, long[] AllowedLatencies, long[] RefusedLatencies)
{
    /// <summary>The requests. Null in the report of a node about one rule, and in that of a node of version 0.1.0.</summary>
    internal RuleSeries? Requests { get; init; }

    /// <summary>Adds the reports of several nodes about the same time.</summary>
    public static SeriesReport Sum(IReadOnlyCollection<SeriesReport> reports) => new(
        [
            .. reports.SelectMany(report => report.Rules)
                .GroupBy(series => series.Rule, StringComparer.Ordinal)
                .Select(series => RuleSeries.Sum(series.Key, [.. series]))
                .OrderBy(series => series.Rule, StringComparer.Ordinal),
        ],
        RuleSeries.Sum(reports.Select(report => report.AllowedLatencies)),
        RuleSeries.Sum(reports.Select(report => report.RefusedLatencies)))
    {
        // Where a report has no requests, each decision stands for one.
        Requests = RuleSeries.Sum("", [.. reports.SelectMany(report => report.Requests is { } counted ? [counted] : report.Rules)]),
    };
}
