namespace Throttle.Server.Http;

/// <content>Bodies about one customer under all rules.</content>
internal static partial class Bodies
{
    /// <summary>The traces of a customer.</summary>
    /// <param name="Known">Whether there is a used bucket, queued work, a recent decision, or an override that names the customer.</param>
    /// <param name="Keys">Up to 200 keys with such a trace, under an override, or with an error, in the order of the rules.</param>
    /// <param name="Overrides">Up to 200 overrides that name the customer or apply to one of these keys.</param>
    /// <param name="Incomplete">The rules that were not searched to the end, because of a failure or of too many keys.</param>
    /// <param name="Nodes">The nodes whose recent decisions were searched; null if the server keeps none.</param>
    public sealed record SearchResult(bool Known, IEnumerable<FoundKey> Keys, IEnumerable<Override> Overrides, IEnumerable<string> Incomplete, AskedNodes? Nodes);

    /// <summary>One key of a customer.</summary>
    /// <param name="Rule">The rule's id, or a name such as inline/redis for limits that come with the call.</param>
    /// <param name="Key">The bucket's key.</param>
    /// <param name="Recent">Its decisions in the last 5 to 10 minutes, as the lower bounds of /v1/top; null if none is remembered.</param>
    public sealed record FoundKey(string Rule, string Key, RecentCounts? Recent)
    {
        /// <summary>Whether the bucket or the queue differs from that of a key that was never seen.</summary>
        public bool Used { get; init; }

        /// <summary>The bucket; null if no such rule is in force.</summary>
        public Bucket? Bucket { get; init; }

        /// <summary>The key's last plan, or several that have the same limit; null if the bucket does not tell.</summary>
        public IReadOnlyList<string>? Plans { get; init; }

        /// <summary>The override that gives the key its limit, or null.</summary>
        public Override? Override { get; init; }

        /// <summary>For a queue: the number of waiting items.</summary>
        public int? Queued { get; init; }

        /// <summary>For a queue: the number of items that failed for good.</summary>
        public int? Failed { get; init; }
    }

    /// <summary>The recent decisions of a key.</summary>
    /// <param name="Allowed">Decisions that allowed the request.</param>
    /// <param name="Refused">Decisions that refused the request.</param>
    /// <param name="ShadowRefused">Decisions that a shadow rule would have refused.</param>
    /// <param name="Errors">Decisions for which the rule could not be asked.</param>
    public sealed record RecentCounts(long Allowed, long Refused, long ShadowRefused, long Errors);
}
