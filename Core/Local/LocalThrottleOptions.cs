using System.ComponentModel;
using Throttle.Core.Budgets;

namespace Throttle.Core.Local;

/// <summary>The options of a <see cref="LocalThrottle"/>.</summary>
public sealed record LocalThrottleOptions
{
    /// <summary>The clock and its timers; the system clock by default.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>
    /// The maximum number of buckets in memory, 1 or more. Unless you set it, there are as many as fit into half of the memory that the
    /// process may use, up to 10 million. At the maximum, a bucket that equals a fresh one is
    /// forgotten for each new key. If there is none, the new key is answered as the rule's <see cref="Rules.Rule.OnError"/> says. Buckets
    /// that hold debts are never forgotten.
    /// </summary>
    /// <remarks>
    /// A rule may add a bucket while it has no more buckets than would then be free. So the first rule that fills up leaves half of the
    /// maximum to others, and the next one half of that. Inline limits together count as one rule. A single rule can use the whole maximum.
    /// </remarks>
    public long MaxBuckets { get => ChosenMaxBuckets ?? 10_000_000; init => ChosenMaxBuckets = value; }

    /// <summary>
    /// Creates the ids of leases, for reproducible simulations. Ids must be unique and not <see cref="Guid.Empty"/>, and several threads
    /// may call this at once. By default (null) an id has 128 random bits, so that nobody can guess it.
    /// </summary>
    public Func<Guid>? NewLeaseId { get; init; }

    /// <summary>
    /// Called each time that there is no room for a bucket, an id or a lease, with the id of the rule, or <c>inline/</c> for inline limits.
    /// It is called under a lock: it must be quick and must not call the throttle. Null for no call.
    /// </summary>
    public Action<string>? OnNoRoom { get; init; }

    /// <summary>What to do with requests that match no rule. They are allowed by default.</summary>
    public UnmatchedRequests Unmatched { get; init; }

    /// <summary>
    /// Called at most once a minute after requests that matched no rule, unless <see cref="Unmatched"/> is
    /// <see cref="UnmatchedRequests.Allow"/>. The text names the attributes of such a request and the rule that was closest to matching.
    /// Null for no call.
    /// </summary>
    public Action<string>? OnUnmatched { get; init; }

    /// <summary>
    /// The most keys to remember for <see cref="LocalThrottle.Recent"/>, which shows the keys with the most decisions; 0 or more. At 0, the default,
    /// the throttle does not remember recent decisions.
    /// </summary>
    public int MonitoredKeys { get; init; }

    /// <summary>The name of this node in usage reports; <c>local</c> by default.</summary>
    public string NodeName { get; init; } = "local";

    /// <summary>Shares the buckets of rules with <c>across-regions</c> with other nodes. Null, the default, for a single node.</summary>
    public Regions.RegionCounts? RegionCounts { get; init; }

    /// <summary>The name of <see cref="RegionCounts"/> before version 0.1.0.</summary>
    [Obsolete("Use RegionCounts."), EditorBrowsable(EditorBrowsableState.Never)]
    public Regions.RegionCounts? Replicator { get => RegionCounts; init => RegionCounts = value; }

    /// <summary>The <see cref="MaxBuckets"/> that the user has set; null to follow the memory.</summary>
    internal long? ChosenMaxBuckets { get; init; }

    /// <summary>Whether these buckets date the changes of overrides. They must not if a cluster does.</summary>
    internal bool DatesOverrides { get; init; } = true;

    /// <summary>The bytes of the <see cref="BucketMemory"/>.</summary>
    internal long MemoryBytes { get; init; } = MemoryBudget.ForBuckets;
}
