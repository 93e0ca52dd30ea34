using System.Text.Json.Serialization;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <content>Bodies about single keys and nodes.</content>
internal static partial class Bodies
{
    /// <summary>An event of the tail: a refusal, or the number of refusals that were left out.</summary>
    /// <param name="At">The instant of the refusal; for an event dropped, the start of the second. In seconds since 1970.</param>
    /// <param name="Rule">The rule's id.</param>
    /// <param name="Key">The bucket's key.</param>
    /// <param name="Permits">The permits asked for.</param>
    /// <param name="Outcome">refused, shadowRefused if the rule is a shadow rule, or error if the rule could not be asked.</param>
    /// <param name="RetryAfter">Seconds until the same request would succeed; 0 if no wait helps.</param>
    /// <param name="Count">For an event dropped: the number of refusals of this second that the stream left out.</param>
    public sealed record TailEvent(
        decimal At,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Rule = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Key = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? Permits = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Outcome = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] decimal? RetryAfter = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? Count = null);

    /// <summary>The state of one key under one rule, and why.</summary>
    /// <param name="Rule">The rule.</param>
    /// <param name="Key">The bucket's key.</param>
    /// <param name="Explanation">The answer to a request for one permit now, and the reason, in one or two sentences.</param>
    /// <param name="WouldAllow">Whether a request for one permit would be allowed now.</param>
    /// <param name="Remaining">The permits left; null if the bucket could not be asked.</param>
    /// <param name="Limit">The most permits that the bucket can hold or grant; null if it could not be asked.</param>
    /// <param name="RetryAfter">Seconds until one permit is free; 0 if there is one, null if no wait helps.</param>
    /// <param name="FullAt">The instant at which the bucket is full again, in seconds since 1970; null if it never refills by itself.</param>
    /// <param name="Waiting">The number of callers that wait for permits of this bucket.</param>
    /// <param name="Leases">The leases that are held, up to 100. Those that end first come first.</param>
    /// <param name="Override">The override that gives the key its limit, or null.</param>
    /// <param name="Decisions">The last 100 decisions since somebody first asked, the newest first.</param>
    /// <param name="WatchedUntil">Until then, the nodes remember the decisions of this key. In seconds since 1970; null if the server keeps no recent decisions.</param>
    /// <param name="Nodes">The nodes whose decisions are shown; null if the server keeps no recent decisions.</param>
    public sealed record Explained(
        Rule Rule,
        string Key,
        string Explanation,
        bool WouldAllow,
        long? Remaining,
        long? Limit,
        decimal? RetryAfter,
        decimal? FullAt,
        long Waiting,
        IEnumerable<LeaseHeld> Leases,
        Override? Override,
        IEnumerable<PastDecision> Decisions,
        decimal? WatchedUntil,
        AskedNodes? Nodes)
    {
        /// <summary>Whether the bucket differs from that of a key that was never seen; missing if it could not be asked.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public bool? Used { get; init; }

        /// <summary>The loss because of which the bucket is presumed used, in seconds since 1970; missing if it is not.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public decimal? LostAt { get; init; }

        /// <summary>The end of that presumption, in seconds since 1970; missing if it has none.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public decimal? PresumedUntil { get; init; }

        /// <summary>The prepaid balance, which is negative for a debt; missing if the key has none.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public long? Balance { get; init; }

        /// <summary>The key's last plan, or several that have the same limit; missing if the bucket is unused or has the numbers of an override.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public IReadOnlyList<string>? Plans { get; init; }

        /// <summary>The plan that the answer assumes; missing if the rule has no plans, or an override has its own limit.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Plan { get; init; }

        /// <summary>The origin of that plan: given, override, lastRequest, or default if the plan is not known.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? PlanSource { get; init; }

        /// <summary>The other plans under which a request would be refused; only for the sources lastRequest and default.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public IReadOnlyList<string>? RefusingPlans { get; init; }

        /// <summary>The end of a running pause, in seconds since 1970; missing if there is none.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public decimal? PausedUntil { get; init; }
    }

    /// <summary>A lease that somebody holds.</summary>
    /// <param name="Permits">The permits of the lease.</param>
    /// <param name="EndsAt">The instant at which the lease ends if it is not renewed, in seconds since 1970.</param>
    public sealed record LeaseHeld(long Permits, decimal EndsAt)
    {
        /// <summary>Creates the body of a lease.</summary>
        public static LeaseHeld Of(HeldLease lease) => new(lease.Permits, Ticks.ToUnixSeconds(lease.EndsAt));
    }

    /// <summary>A decision of the past.</summary>
    /// <param name="At">The instant, in seconds since 1970.</param>
    /// <param name="Outcome">allowed, refused, shadowRefused or error.</param>
    /// <param name="Permits">The permits asked for.</param>
    /// <param name="Remaining">The permits that were left.</param>
    /// <param name="RetryAfter">Seconds until the same request would have succeeded; 0 if it was allowed, or if no wait would have helped.</param>
    public sealed record PastDecision(decimal At, string Outcome, long Permits, long Remaining, decimal RetryAfter)
    {
        /// <summary>Creates the body of a decision.</summary>
        public static PastDecision Of(SeenDecision decision) => new(
            Ticks.ToUnixSeconds(decision.At), Outcomes.NameOf(decision.Outcome), decision.Permits, decision.Remaining, Ticks.ToSeconds(decision.RetryAfterTicks));
    }

    /// <summary>The nodes of a server or a cluster.</summary>
    /// <param name="Nodes">The nodes, by name.</param>
    /// <param name="RulesVersion">The newest version of the rules that a node applies.</param>
    /// <param name="Regions">The other regions to which the nodes report what they have granted.</param>
    public sealed record Cluster(IEnumerable<Node> Nodes, long RulesVersion, IEnumerable<Region> Regions);

    /// <summary>A node.</summary>
    /// <param name="Name">The node's name.</param>
    /// <param name="Address">The address at which other nodes or clients reach it.</param>
    /// <param name="Status">active, joining, stopping, or silent for a node that did not answer in time. A silent node has no other values.</param>
    /// <param name="Version">The version of Throttle.</param>
    /// <param name="StartedAt">The start of the node, in seconds since 1970.</param>
    /// <param name="RulesVersion">The version of the rules that the node applies.</param>
    /// <param name="Buckets">The number of buckets in its memory.</param>
    /// <param name="Storage">Its writes to storage in the last 10 minutes; null for a node without storage.</param>
    /// <param name="Unreachable">The names of the active nodes that do not answer this one.</param>
    public sealed record Node(
        string Name, string Address, string Status, string? Version, decimal? StartedAt, long? RulesVersion, long? Buckets,
        NodeStorage? Storage,
        IEnumerable<string>? Unreachable)
    {
        /// <summary>Creates the body of a node.</summary>
        public static Node Of(NodeStatus node) => new(
            node.Name,
            node.Address,
            node.Status,
            node.Details?.Version,
            node.Details is { } details ? Seconds.Of(details.StartedAt) : null,
            node.Details?.RulesVersion,
            node.Details?.Buckets,
            node.Details?.Storage is { } storage
                ? new(storage.Writes, storage.Errors, Percentiles.Of(storage.Latencies).P99, storage.Problem)
                : null,
            node.Details?.Unreachable);
    }

    /// <summary>The writes of a node to its storage in the last 10 minutes.</summary>
    /// <param name="Writes">The number of writes, including failed ones.</param>
    /// <param name="Errors">The number of failed writes.</param>
    /// <param name="P99">99 of 100 writes took no longer than this, in seconds; null without any write.</param>
    /// <param name="Problem">The reason why the store fails at present; null while it works.</param>
    public sealed record NodeStorage(long Writes, long Errors, decimal? P99, string? Problem);

    /// <summary>Another region.</summary>
    /// <param name="Name">The host and port of its address.</param>
    /// <param name="Behind">The number of changes that it does not know yet.</param>
    public sealed record Region(string Name, long Behind);
}
