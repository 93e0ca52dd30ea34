using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Ownership;

/// <summary>All that an owner knew about its bucket, apart from the state. Rows with equal facts share one object.</summary>
/// <param name="Owned">The buckets of the silo.</param>
/// <param name="Limit">The limit of the state.</param>
/// <param name="RulesVersion">The version of the rules that applied to the state.</param>
/// <param name="Home">The place of the state.</param>
internal sealed record BucketFacts(OwnedBuckets Owned, LimiterSpec Limit, long RulesVersion, BucketHome Home)
{
    /// <summary>The rules that the owner last followed; null if it was in another process.</summary>
    public RuleSet? Set { get; init; }

    /// <summary>The key's rule in that set; null if there is none, or if the limit comes with the calls.</summary>
    public Rule? Rule { get; init; }

    /// <summary>The value that chose the last caller's limit.</summary>
    public string? Caller { get; init; }

    /// <inheritdoc cref="Core.Buckets.Followed.OverridesAt"/>
    public long OverridesAt { get; init; }

    /// <summary>The permits that the bucket had used when it began to need its record.</summary>
    public long UsedUnread { get; init; }

    /// <summary>The instant of a loss at which the bucket is presumed to have been spent; 0 for none.</summary>
    public long PresumedAt { get; init; }

    /// <summary>Null unless the bucket is stored.</summary>
    public RecordFacts? Record { get; init; }

    /// <inheritdoc cref="MovedBucket.Heard"/>
    public HeardCountWire[]? Heard { get; init; }

    /// <inheritdoc cref="MovedBucket.Own"/>
    public HeardCountWire? Own { get; init; }

    /// <summary>Whether other buckets can have the same facts.</summary>
    public bool AreCommon => Record is null && Heard is null && Own is null;

    /// <summary>Whether a row may answer a direct call with these terms; see <see cref="OwnedBucket.TryAcquire"/>.</summary>
    public bool Allow(object terms)
    {
        if (Owned.LongTail is null || PresumedAt > 0 || Home is BucketHome.MustRead or BucketHome.Storage)
        {
            return false;
        }

        return terms is LimiterSpec ? terms.Equals(Limit) : ReferenceEquals(terms, Rule) && !Rule.AcrossRegions;
    }

    // Direct calls compare rules by reference, so an equal rule is not the same.
    public bool Equals(BucketFacts? other) => other is not null
        && ReferenceEquals(Set, other.Set)
        && ReferenceEquals(Rule, other.Rule)
        && ReferenceEquals(Limit, other.Limit)
        && (RulesVersion, Home, Caller) == (other.RulesVersion, other.Home, other.Caller)
        && (UsedUnread, PresumedAt, OverridesAt) == (other.UsedUnread, other.PresumedAt, other.OverridesAt)
        && (Record, Heard, Own) == (other.Record, other.Heard, other.Own);

    public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Limit), Caller, RulesVersion, UsedUnread, OverridesAt);
}
