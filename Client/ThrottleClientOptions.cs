using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Budgets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Client;

/// <summary>The settings of a throttle whose buckets are in a cluster.</summary>
public sealed class ThrottleClientOptions
{
    /// <summary>The shortest <see cref="Timeout"/>.</summary>
    public static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest <see cref="Timeout"/>.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The longest wait for a bucket's answer: 10 ms to 1 minute, 2 seconds by default. A call may end an eighth earlier. After that the
    /// rule's <c>on-error</c> decides. If it refuses, a quota that is granted later goes back. If the request accepts to wait, that time
    /// is added.
    /// </summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The maximum number of cached grain references: 2 to 100 million, 100,000 by default, or fewer if memory is small. Each needs about
    /// 400 bytes. A call to a bucket that is not cached costs about twice as much.
    /// </summary>
    public int MaxCachedGrains { get; set; } = MemoryBudget.FitCache(100_000, bytesEach: 400);

    /// <summary>
    /// The most permits that this process takes ahead from one bucket: 0 to <see cref="Limits.MaxPermits"/>, 1 million by default. With 0, it
    /// takes none, whatever the rules say. See <see cref="Rule.Prefetch"/>.
    /// </summary>
    public long MaxPrefetch { get; set; } = 1_000_000;

    /// <summary>
    /// What to do with requests that match no rule. They are allowed by default. With the other values, a warning is logged once a minute.
    /// </summary>
    public UnmatchedRequests Unmatched { get; set; }

    /// <summary>
    /// How often the rules are fetched while the long poll does not work; see <see cref="ClusterRulesOptions.PollInterval"/>.
    /// </summary>
    public TimeSpan RulesPollInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether a client host starts while the cluster is down; false by default. The start then waits for <see cref="Timeout"/> at most, and the
    /// Orleans client goes on connecting in the background, without your retry filter. Your own grain calls fail until it has connected. Call
    /// <c>UseOrleansClient</c> before <c>AddThrottleClient</c>.
    /// </summary>
    public bool StartsWithoutCluster { get; set; }

    /// <summary>
    /// Decides requests until the cluster's rules are known, after a wait of <see cref="Timeout"/>. They are allowed by default. Afterwards each rule's
    /// own <c>on-error</c> decides.
    /// </summary>
    public OnError OnError { get; set; } = OnError.Allow;

    /// <summary>The seed of the random pauses between attempts. By default (null) each process has its own.</summary>
    internal int? JitterSeed { get; set; }

    /// <summary>Whether answers continue on the thread that delivers them, as a deterministic simulation needs.</summary>
    internal bool IsSingleThreaded { get; set; }
}
