using Throttle.Core.Budgets;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>The buckets and grants of <see cref="FallbackBuckets"/> in this process. Safe for concurrent use.</summary>
/// <param name="rules">Their rules.</param>
/// <param name="time">The clock.</param>
/// <param name="memoryBytes">The most memory of the buckets; 0 for the default.</param>
internal sealed class LocalCounts(IRules rules, TimeProvider time, long memoryBytes = 0) : IDisposable
{
    private const int PartsOfBucketMemory = 8;

    private readonly Lock _creating = new();
    private volatile LocalBuckets? _buckets;
    private volatile IRules? _leader;

    public GrantRouter Grants { get; } = new();

    /// <summary>The buckets; null until an outage has needed them.</summary>
    public LocalBuckets? Existing => _buckets;

    public LocalBuckets Buckets => _buckets ?? Create();

    /// <summary>Other rules whose sets the own ones pass on at present; null for none.</summary>
    public IRules? Leader
    {
        get => _leader;
        set => _leader = value;
    }

    /// <summary>Whether the buckets have the sets of these rules. They answer calls under any other set as stale.</summary>
    public bool Follows(IRules other) => ReferenceEquals(other, rules) || ReferenceEquals(other, _leader);

    public void Dispose() => _buckets?.Dispose();

    private LocalBuckets Create()
    {
        lock (_creating)
        {
            var bytes = memoryBytes > 0 ? memoryBytes : MemoryBudget.ForBuckets / PartsOfBucketMemory;
            return _buckets ??= new(rules, new() { TimeProvider = time, MemoryBytes = bytes, DatesOverrides = false });
        }
    }
}
