namespace Throttle.Core.Usage;

/// <summary>The decisions of one rule over time: one number for each slot, the oldest first.</summary>
/// <param name="Rule">The rule's id; see <see cref="DecisionMonitor.OtherRules"/>.</param>
/// <param name="Allowed">Decisions that allowed the request.</param>
/// <param name="Refused">Decisions that refused the request.</param>
/// <param name="ShadowRefused">Decisions that a shadow rule would have refused.</param>
/// <param name="Errors">Decisions for which the rule could not be asked.</param>
public sealed record RuleSeries(string Rule, long[] Allowed, long[] Refused, long[] ShadowRefused, long[] Errors)
{
    /// <summary>Adds several series of the same rule, slot by slot.</summary>
    /// <param name="rule">The rule's id.</param>
    /// <param name="series">One or more series with the same slots.</param>
    public static RuleSeries Sum(string rule, IReadOnlyCollection<RuleSeries> series) => new(
        rule,
        Sum(series.Select(s => s.Allowed)),
        Sum(series.Select(s => s.Refused)),
        Sum(series.Select(s => s.ShadowRefused)),
        Sum(series.Select(s => s.Errors)));

    /// <summary>Creates a series of requests, which are either allowed or refused.</summary>
    internal static RuleSeries OfRequests(long[] allowed, long[] refused) => new("", allowed, refused, new long[allowed.Length], new long[allowed.Length]);

    /// <summary>Adds several lists of numbers, place by place.</summary>
    internal static long[] Sum(IEnumerable<IReadOnlyList<long>> lists) =>
        lists.Aggregate(Array.Empty<long>(), (sum, list) => [.. list.Select((count, i) => count + (i < sum.Length ? sum[i] : 0))]);
}
