using System.Text.Json.Serialization;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <content>Bodies about recent decisions.</content>
internal static partial class Bodies
{
    /// <summary>The nodes that were asked.</summary>
    /// <param name="Answered">The number of nodes whose decisions are in the answer.</param>
    /// <param name="Silent">The nodes that did not answer in time. Their decisions are missing.</param>
    public sealed record AskedNodes(int Answered, IReadOnlyList<string> Silent)
    {
        /// <summary>Creates the body from the answers of the nodes.</summary>
        public static AskedNodes Of<TReport>(NodeReports<TReport> nodes) => new(nodes.Reports.Count, nodes.Silent);
    }

    /// <summary>How long requests took, from a sample of those that did not wait for permits.</summary>
    /// <param name="Allowed">The requests that were allowed.</param>
    /// <param name="Refused">The requests that were refused.</param>
    public sealed record Latency(Percentiles Allowed, Percentiles Refused)
    {
        /// <summary>Creates the body from a report.</summary>
        public static Latency Of(SeriesReport report) => new(Percentiles.Of(report.AllowedLatencies), Percentiles.Of(report.RefusedLatencies));
    }

    /// <summary>Percentiles of a latency in seconds. They are too high by at most a quarter; null without any request.</summary>
    /// <param name="P50">Half of the requests took no longer.</param>
    /// <param name="P99">99 of 100 requests took no longer.</param>
    public sealed record Percentiles(decimal? P50, decimal? P99)
    {
        private const decimal Nanosecond = 0.000_000_001m;

        /// <summary>Creates the body from a histogram.</summary>
        public static Percentiles Of(long[] latencies) =>
            new(Latencies.Percentile(latencies, 0.5) * Nanosecond, Latencies.Percentile(latencies, 0.99) * Nanosecond);
    }

    /// <summary>The decisions of one second.</summary>
    /// <param name="At">The start of the second, in seconds since 1970.</param>
    /// <param name="Nodes">The nodes that were asked.</param>
    /// <param name="Rules">The rules with decisions in this second, by id.</param>
    /// <param name="Latency">How long requests took.</param>
    /// <param name="Requests">The requests of this second; missing if a rule was selected.</param>
    public sealed record LiveFrame(
        decimal At,
        AskedNodes Nodes,
        IEnumerable<RuleSecond> Rules,
        Latency Latency,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] RequestCounts? Requests = null);

    /// <summary>Requests, each counted once however many rules it matched. A node of version 0.1.0 contributes its decisions instead.</summary>
    /// <param name="Allowed">The requests that were allowed.</param>
    /// <param name="Refused">The requests that were refused.</param>
    public sealed record RequestCounts(long Allowed, long Refused)
    {
        /// <summary>Adds up the slots of a report; null if the report is about one rule.</summary>
        public static RequestCounts? Of(SeriesQuery query, SeriesReport report) =>
            query.Rule is null && report.Requests is { } requests ? new(requests.Allowed.Sum(), requests.Refused.Sum()) : null;
    }

    /// <summary>The decisions of a rule in one second.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Allowed">Decisions that allowed the request.</param>
    /// <param name="Refused">Decisions that refused the request.</param>
    /// <param name="ShadowRefused">Decisions that a shadow rule would have refused.</param>
    /// <param name="Errors">Decisions for which the rule could not be asked, so that its on-error decided.</param>
    public sealed record RuleSecond(string Rule, long Allowed, long Refused, long ShadowRefused, long Errors);

    /// <summary>Decisions over time.</summary>
    /// <param name="Slot">The length of a slot in seconds.</param>
    /// <param name="From">The start of the first slot, in seconds since 1970.</param>
    /// <param name="Nodes">The nodes that were asked.</param>
    /// <param name="Rules">The rules with decisions in this time, by id. (others) stands for all rules beyond the first 1,000.</param>
    /// <param name="Latency">How long requests took in this time.</param>
    /// <param name="Requests">The requests of this time; missing if a rule was selected.</param>
    public sealed record Series(
        int Slot,
        decimal From,
        AskedNodes Nodes,
        IEnumerable<RuleSlots> Rules,
        Latency Latency,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] RequestCounts? Requests = null);

    /// <summary>The decisions of a rule over time: one number for each slot, the oldest first.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Allowed">Decisions that allowed the request.</param>
    /// <param name="Refused">Decisions that refused the request.</param>
    /// <param name="ShadowRefused">Decisions that a shadow rule would have refused.</param>
    /// <param name="Errors">Decisions for which the rule could not be asked, so that its on-error decided.</param>
    public sealed record RuleSlots(
        string Rule, IReadOnlyList<long> Allowed, IReadOnlyList<long> Refused, IReadOnlyList<long> ShadowRefused, IReadOnlyList<long> Errors);

    /// <summary>The keys with the most decisions.</summary>
    /// <param name="Since">The start of the counts, 5 to 10 minutes ago, in seconds since 1970.</param>
    /// <param name="Nodes">The nodes that were asked.</param>
    /// <param name="Keys">The keys, the largest count first.</param>
    public sealed record Top(decimal Since, AskedNodes Nodes, IEnumerable<KeyCount> Keys);

    /// <summary>The number of decisions for one key. The true number is between count - error and count.</summary>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The bucket's key.</param>
    /// <param name="Count">The most decisions that there can have been.</param>
    /// <param name="Error">How much lower the true number may be.</param>
    public sealed record KeyCount(string Rule, string Key, long Count, long Error);
}
