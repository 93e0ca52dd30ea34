using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <summary>All that an owner knew about a bucket in memory, apart from its state. Rows with equal terms share one object.</summary>
/// <param name="Context">The services of the silo.</param>
/// <param name="Set">The rules that the owner last followed.</param>
/// <param name="Rule">The rule of the key; null if there is none, or if the limit comes with the calls.</param>
/// <param name="Caller">The value that chose the last caller's limit.</param>
/// <param name="Limit">The limit of the state.</param>
/// <param name="Facts">The properties of <see cref="DurableBucket"/> with the same names.</param>
internal sealed record SleepTerms(
    BucketContext Context, RuleSet? Set, Rule? Rule, string? Caller, LimiterSpec Limit,
    (long BucketVersion, BucketHome Home, long UsedUnread, bool IsPresumed) Facts)
{
    /// <summary>The limit for another silo. A message holds it once for all rows that share it.</summary>
    public LimitWire Wire => field ??= LimitWire.From(Limit);

    /// <summary>Whether a row may answer a direct call with these terms; see <see cref="Ownership.OwnedBucket.TryAcquire"/>.</summary>
    public bool Allow(object terms) => Context.Owned.LongTail is not null && Facts.Home != BucketHome.MustRead
        && (terms is LimiterSpec ? terms.Equals(Limit) : ReferenceEquals(terms, Rule) && !Rule.AcrossRegions);

    // Direct calls compare rules by reference, so an equal rule is not the same.
    public bool Equals(SleepTerms? other) => other is not null
        && ReferenceEquals(Set, other.Set) && ReferenceEquals(Rule, other.Rule) && ReferenceEquals(Limit, other.Limit)
        && Caller == other.Caller && Facts == other.Facts;

    public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Limit), Caller, Facts);
}
