using System.ComponentModel.DataAnnotations;
using Throttle.Server.Hosting;

namespace Throttle.Silo;

/// <summary>Options for the buckets of a cluster: storage, limits on concurrent calls, and time-outs.</summary>
public sealed class BucketOptions
{
    /// <summary>The number of permits that a persisted bucket records as spent before it grants them.</summary>
    [Option(
        "--batch-permits",
        "N",
        "The number of permits that a persisted bucket records as spent before it grants them, at most a tenth of its limit. A larger number means fewer writes, but a crash loses more permits.")]
    [Range(typeof(long), "1", "9007199254740992")]
    public long BatchPermits { get; set; } = 100;

    /// <summary>The idle time after which a persisted bucket writes its exact state.</summary>
    [Option("--flush-interval", "DURATION", "A persisted bucket writes its exact state after it has been idle for this long.")]
    [Range(typeof(TimeSpan), "0:00:00.1", "1.00:00:00")]
    public TimeSpan FlushInterval { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The largest number of calls that one bucket handles at once.</summary>
    [Option("--max-queued-calls", "N", "The most calls that one bucket handles at once, waiting callers included. The rule's on-error decides about any further call at once.")]
    [Range(1, 10_000_000)]
    public int MaxQueuedCalls { get; set; } = 10_000;

    /// <summary>The longest time that a caller waits for a bucket's answer.</summary>
    [Option("--answer-timeout", "DURATION", "The longest wait for a bucket's answer. After that, the rule's on-error decides.")]
    [Range(typeof(TimeSpan), "0:00:00.01", "0:01:00")]
    public TimeSpan AnswerTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Whether a rare key takes permits without an activation of its grain.</summary>
    [Option(
        "--long-tail",
        "true|false",
        "Answer rare keys without activating their grains. Without --data, it implies --cluster.")]
    public bool LongTail { get; set; }

    /// <summary>The spaces of inline limits whose buckets in memory are presumed used after a crash.</summary>
    [Option(
        "--fail-closed-spaces",
        "SPACE",
        "The protocols whose callers fail closed. After a crash, the lost buckets of their inline limits are presumed used, and do not start full.",
        Range = "envoy, gubernator, redis, or a space of your own .NET client")]
    public IReadOnlyList<string> FailClosedSpaces { get; set; } = [];
}
