using System.Collections.Immutable;
using System.ComponentModel;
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

    /// <summary>For each id of buckets, the instant until which its earlier limits may have left quotas or balances in storage; null for none.</summary>
    [Id(3)]
    public Dictionary<string, long>? StoredUntil { get; init; }

    /// <summary>
    /// For each id of buckets, the instant before which the loss of a silo has not touched its present limits; null for none.
    /// </summary>
    [Id(4)]
    public Dictionary<string, long>? MemorySince { get; init; }

    /// <summary>The earlier limits of the rules, the oldest first; null for none.</summary>
    [Id(5)]
    public PastLimitsWire[]? Past { get; init; }

    /// <summary>The fingerprints of the rules that silos have declared, in the order of their first sight; null for none.</summary>
    [Id(6)]
    public string[]? Declarations { get; init; }

    /// <summary>The fingerprint of the declared rules that were last put in force; null for none. Other edits keep it.</summary>
    [Id(7)]
    public string? Declared { get; init; }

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
        RuleWire Marked(Rule rule)
        {
            var marks = before.TryGetValue(rule.BucketsId, out var old) ? MarksOf(old).After(old.ToRule(), rule, next.Version) : new(next.Version, 0);
            return RuleWire.From(rule) with { BucketsSince = marks.BucketsSince, QuotasSince = marks.QuotasSince };
        }

        return new(next.Version, [.. next.Rules.Select(Marked)])
        {
            Purges = next.Purges.IsEmpty ? Purges : new(next.Purges, StringComparer.Ordinal),
        };
    }

    /// <summary>Converts the wire form back to a compiled set.</summary>
    /// <exception cref="FormatException">A rule uses something that this version does not know, or is missing.</exception>
    /// <exception cref="InvalidRulesException">A rule is invalid.</exception>
    public RuleSet ToRuleSet()
    {
        var rules = Rules?.Contains(null) == false ? Array.ConvertAll(Rules, rule => rule.ToRule()) : throw new FormatException("The record lacks a rule.");
        return new(rules, Version)
        {
            Purges = (Purges ?? []).ToImmutableDictionary(StringComparer.Ordinal),
            Past = [.. Past?.Select(past => past.ToLimits()) ?? []],
            Resets = rules.Zip(Rules).ToImmutableDictionary(pair => pair.First.BucketsId, pair => MarksOf(pair.Second), StringComparer.Ordinal),
        };
    }

    // Under version 0.1.0, every edit that began new buckets also reset the quotas.
    private static RuleMarks MarksOf(RuleWire rule) => new(rule.BucketsSince, rule.QuotasSince ?? rule.BucketsSince);
}
