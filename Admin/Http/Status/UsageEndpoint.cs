using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary><c>GET /v1/usage</c>: shows the number of decisions, by rule and node.</summary>
internal sealed class UsageEndpoint(IUsage usage)
{
    /// <summary>Shows the number of decisions, by rule and node</summary>
    /// <remarks>
    /// The counts are cumulative since the start of the node or the cluster. The latest 1,000 removed rules keep their counts under their id.
    /// </remarks>
    /// <param name="rule">Shows only this rule.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.Usage>> ShowAsync(string? rule, CancellationToken cancellationToken)
    {
        var report = await usage.GetAsync(cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.Usage(
            Seconds.Of(report.Since),
            report.Nodes.Select(node => new Bodies.UsageNode(node.Name, node.HasEnded)),
            report.Rows.GroupBy(row => row.Rule, StringComparer.Ordinal)
                .Where(rows => rule is null || string.Equals(rows.Key, rule, StringComparison.Ordinal))
                .Select(rows => OfRule(rows.Key, [.. rows]))));
    }

    private static Bodies.RuleUsage OfRule(string rule, UsageRow[] rows)
    {
        var sum = rows.Aggregate(default(UsageCounts), (sum, row) => sum + row.Counts);
        return new(
            rule,
            sum.Allowed,
            sum.Refused,
            sum.ShadowRefused,
            sum.Errors,
            sum.Permits,
            rows.Select(row => new Bodies.NodeUsage(
                row.Node, row.Counts.Allowed, row.Counts.Refused, row.Counts.ShadowRefused, row.Counts.Errors, row.Counts.Permits)));
    }
}
