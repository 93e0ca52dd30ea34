using System.Collections.Immutable;
using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Grains.Interfaces;

/// <summary>Rules with their version, for wires and storage.</summary>
/// <param name="Version">0 when nobody has set any rules yet. Each change increases it.</param>
/// <param name="Rules">The rules, in order.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RuleSetWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleSetWire(
    [property: Id(0)] long Version,
    [property: Id(1)] RuleWire[] Rules)
{
    /// <summary>The version of the latest purge for each id of buckets; null if there was none.</summary>
    /// <remarks>It is public because Orleans' JSON serializer stores no other members.</remarks>
    [Id(2)]
    public Dictionary<string, long>? Purges { get; init; }

    /// <summary>Converts a set to its wire form.</summary>
    public static RuleSetWire From(RuleSet set)
    {
        ArgumentNullException.ThrowIfNull(set);
        return new(set.Version, [.. set.Rules.Select(RuleWire.From)]) { Purges = set.Purges.IsEmpty ? null : new(set.Purges, StringComparer.Ordinal) };
    }

    /// <summary>Converts the set that replaces this one to its wire form, and marks the rules that start with new buckets.</summary>
    public RuleSetWire Follow(RuleSet next)
    {
        ArgumentNullException.ThrowIfNull(next);
        var before = Rules.ToDictionary(rule => rule.ToRule().BucketsId, StringComparer.Ordinal);
        return new(next.Version, [.. next.Rules.Select(rule => RuleWire.From(rule) with
        {
            BucketsSince = before.TryGetValue(rule.BucketsId, out var old) && !BeginsNewBuckets(old.ToRule(), rule) ? old.BucketsSince : next.Version,
            QuotasSince = old is null ? 0 : ResetsQuotas(old.ToRule(), rule) ? next.Version : old.QuotasSince ?? old.BucketsSince,
        })])
        {
            Purges = next.Purges.IsEmpty ? Purges : new(next.Purges, StringComparer.Ordinal),
        };
    }

    /// <summary>Converts the wire form back to a compiled set.</summary>
    /// <exception cref="FormatException">A rule uses something that this version does not know, or is missing.</exception>
    /// <exception cref="InvalidRulesException">A rule is invalid.</exception>
    public RuleSet ToRuleSet() => Rules?.Contains(null) == false
        ? new(Rules.Select(r => r.ToRule()), Version) { Purges = (Purges ?? []).ToImmutableDictionary(StringComparer.Ordinal) }
        : throw new FormatException("The record lacks a rule.");

    private static bool BeginsNewBuckets(Rule old, Rule rule) => (rule.Limit != old.Limit || rule.Plans != old.Plans) && rule.OnChangeFrom(old) == OnChange.Reset;

    private static bool ResetsQuotas(Rule old, Rule rule) => BeginsNewBuckets(old, rule) && KeyLimit.OnEdit(old, rule) == OnChange.Reset;
}
