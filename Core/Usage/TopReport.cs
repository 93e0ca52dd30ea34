namespace Throttle.Core.Usage;

/// <summary>The keys with the most decisions.</summary>
/// <param name="Since">The start of the counts.</param>
/// <param name="Rules">The keys by rule.</param>
public sealed record TopReport(DateTimeOffset Since, IReadOnlyList<TopKeys> Rules)
{
    /// <summary>Adds the reports of several nodes, and returns the keys with the largest counts, the largest first.</summary>
    /// <param name="reports">One or more reports.</param>
    /// <param name="most">The most keys to return.</param>
    public static IReadOnlyList<TopKey> Merge(IEnumerable<TopReport> reports, int most) =>
    [
        .. reports.SelectMany(report => report.Rules)
            .GroupBy(rule => rule.Rule, StringComparer.Ordinal)
            .SelectMany(rule => TopKeys.Merge(rule.Key, [.. rule]).Keys)
            .OrderByDescending(key => key.Count)
            .Take(most),
    ];
}
