using Throttle.Core.Budgets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Grains;

/// <summary>Options for the buckets of a silo: storage, limits on concurrent calls, and direct calls.</summary>
public sealed class BucketGrainOptions
{
    /// <summary>The largest allowed <see cref="MaxQueuedCalls"/>.</summary>
    public const int MostQueuedCalls = 10_000_000;

    /// <summary>Somewhat more than the memory of a persisted bucket, which is 3.7 kB by the benchmark <c>memory</c>. Others take 2.7 kB.</summary>
    internal const int BytesPerBucket = 5_000;

    /// <summary>The shortest allowed <see cref="FlushInterval"/>.</summary>
    public static readonly TimeSpan ShortestFlushInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest allowed <see cref="FlushInterval"/>.</summary>
    public static readonly TimeSpan LongestFlushInterval = TimeSpan.FromDays(1);

    /// <summary>
    /// The number of permits that a persisted bucket records as spent before it grants them: 1 to <see cref="Limits.MaxPermits"/>, 100 by default. A
    /// bucket that refills more than this number within <see cref="FlushInterval"/> records as many permits as it refills. A bucket never records
    /// more than a tenth of its rule's limit, or 1 if that is more. A larger number means fewer writes, but a crash of the silo loses more permits.
    /// No permit is ever granted twice. Algorithms that store each grant's instant (sliding log, spacing) and leases write every grant.
    /// </summary>
    public long BatchPermits { get; set; } = 100;

    /// <summary>
    /// The idle time after which a persisted bucket writes its exact state: 100 ms to 1 day, 10 s by default. A crash after this write loses no
    /// permits.
    /// </summary>
    public TimeSpan FlushInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The most calls that one bucket handles at once, including callers in its wait queue: 2 to <see cref="MostQueuedCalls"/>, 10,000 by default. The
    /// rule's <c>on-error</c> decides about any further call at once.
    /// </summary>
    public int MaxQueuedCalls { get; set; } = 10_000;

    /// <summary>
    /// The most buckets in the memory of this silo, 1 or more, including those that sleep without an activation. By default there are as many as fit
    /// into half of the memory that the process may use.
    /// At the maximum, a bucket that is full again or stored is dropped for each new one. If there is none, the rule's <c>on-error</c> decides. Buckets that are
    /// in memory are served as before, and so are those that come from other silos. For the share of a single rule, see
    /// <see cref="Core.Local.LocalThrottleOptions.MaxBuckets"/>.
    /// </summary>
    public long MaxBuckets { get; set; } = FittingActivations;

    /// <summary>
    /// Whether callers in the silo's own process call its buckets directly, without a message; true by default. Without direct calls the answers are
    /// the same, but take about ten times as long. Turn this off to find out whether direct calls cause a fault.
    /// </summary>
    public bool AskDirectly { get; set; } = true;

    /// <summary>
    /// Whether a rare key takes permits without an activation of its grain; false by default. The answers are the same, and a call to the grain finds
    /// the same state. It has an effect only with <see cref="AskDirectly"/>.
    /// </summary>
    public bool LongTail { get; set; }

    /// <summary>
    /// The spaces of inline limits whose callers refuse a request after an error; none by default. As under <see cref="OnError.Deny"/>, their
    /// buckets in memory are presumed used after a crash. Those of other spaces start full.
    /// </summary>
    public IReadOnlyList<string> FailClosedSpaces { get; set; } = [];

    /// <summary>
    /// The most keys to remember in order to show those with the most decisions, 0 or more. At 0, the default, the silo does not remember recent
    /// decisions; see <see cref="Core.Usage.IRecentDecisions"/>.
    /// </summary>
    public int MonitoredKeys { get; set; }

    /// <summary>The first rules of a cluster that has none yet; empty by default. A cluster that has rules keeps them, and warns if these were edited.</summary>
    /// <remarks>Rules from <c>AddThrottleSiloRules</c> follow deployments instead.</remarks>
    public RuleSet FirstRules { get; set; } = RuleSet.Empty;

    /// <summary>
    /// The latest instant at which the last silo that used the grain storage can have ended, by the machine's clock; null, the default, if the list of
    /// members says so, or if no silo has used it. Unless that silo has left a snapshot, its end counts as a crash.
    /// </summary>
    public DateTimeOffset? LastEnd { get; set; }

    /// <summary>
    /// The most by which the clock of a machine may differ from those of the cluster when its silo joins. Silos write into the list of members
    /// when they were last alive, and a silo with a clock that is further behind would seem dead.
    /// </summary>
    internal TimeSpan MaxClockDifference { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The memory for queued work, in bytes. Writes copy the work, and the queues of a stopping silo must fit beside it.</summary>
    internal long MaxQueuedBytes { get; set; } = MemoryBudget.ForTable;

    /// <summary>The interval at which the cluster looks for queues of work whose silo is gone, in case it missed an event.</summary>
    internal TimeSpan WakeInterval { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether to log that edited <see cref="FirstRules"/> have no effect. A server's may be the samples, or a file that it follows.</summary>
    internal bool WarnsOfIgnoredRules { get; set; } = true;

    /// <summary>Whether the start of a silo with the newest declaration undoes other edits. It does unless the rules are in code.</summary>
    internal bool UndoesEditsAtStart { get; set; } = true;

    /// <summary>Whether to log that the storage cannot be swept. The test kit's ends with its test.</summary>
    internal bool WarnsOfUnsweptStorage { get; set; } = true;

    /// <summary>The seed of the random numbers that spread retries over time; null for a random one.</summary>
    internal int? JitterSeed { get; set; }

    /// <summary>Whether to treat any grain storage as one whose records expire without an activation.</summary>
    internal bool IsStoreSwept { get; set; }

    /// <summary>The time for which the silos must stay the same before shards with buckets move to a new one.</summary>
    internal TimeSpan RebalanceInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether shards open before their first key.</summary>
    internal bool OpensUnusedShards { get; set; } = true;

    /// <summary>Whether no other silo can ever join.</summary>
    internal bool IsAlone { get; set; }

    /// <summary>Whether <see cref="MemoryBytes"/> replaces <see cref="MaxBuckets"/>, so that a sleeping bucket counts less.</summary>
    internal bool AreRowsLight { get; set; }

    /// <summary>The bytes of the <see cref="BucketMemory"/>.</summary>
    internal long MemoryBytes { get; set; } = MemoryBudget.ForBuckets;

    /// <summary>The longest time that callers and stopping silos wait for storage.</summary>
    internal TimeSpan StorageTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The number of buckets that keep their activations while they are idle, until Orleans collects them.</summary>
    internal int FewActivations { get; set; } = (int)Math.Min(25_000, FittingActivations / 8);

    /// <summary>The time without a call after which any further activation ends.</summary>
    internal TimeSpan IdleTime { get; set; } = TimeSpan.FromSeconds(5);

    private static long FittingActivations => Math.Max(1, MemoryBudget.Total / 2 / BytesPerBucket);
}
