using System.Collections.Frozen;
using System.Collections.Immutable;

namespace Throttle.Core.Rules;

/// <content>The buckets of rules, which outlive a rename and end with a purge.</content>
public sealed partial class RuleSet
{
    private readonly FrozenDictionary<string, int> _renamed;

    /// <summary>
    /// The version of the latest purge, by <see cref="Rule.BucketsId"/>. Each set takes these marks over from the one before, whichever rules
    /// it has, because not every store can list its records.
    /// </summary>
    internal ImmutableDictionary<string, long> Purges { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>The edits that have reset buckets, by <see cref="Rule.BucketsId"/>. Only a cluster has them, whose buckets follow an edit later.</summary>
    internal ImmutableDictionary<string, RuleMarks> Resets { get; init; } = ImmutableDictionary<string, RuleMarks>.Empty;

    /// <summary>The earlier limits of all rules, the oldest first. The keeper of the rules sets them before it shares the set.</summary>
    internal ImmutableArray<PastLimits> Past { get; set; } = [];

    /// <summary>The same by <see cref="Rule.BucketsId"/>.</summary>
    internal ILookup<string, PastLimits> PastById => field ??= Past.ToLookup(one => one.Rule.Id, StringComparer.Ordinal);

    /// <summary>The earlier limits that had an <see cref="Rule.Overflow"/>, by <see cref="Rule.BucketsId"/>.</summary>
    internal ILookup<string, PastLimits> PastOverflows =>
        field ??= Past.Where(one => one.Rule.Overflow is not null).ToLookup(one => one.Rule.Id, StringComparer.Ordinal);

    /// <summary>Returns the <see cref="Rule.BucketsId"/> of the rule into which a rule overflows; null for none, and for -1.</summary>
    internal string? TargetOf(int index) => index >= 0 && Rules[index].Overflow is { } target ? BucketsIdOf(target) : null;

    /// <summary>Whether a rule has an <see cref="Rule.Overflow"/>, or is known to have had one.</summary>
    internal bool HasEverOverflowed(Rule rule) => rule.Overflow is not null || PastOverflows.Contains(rule.BucketsId);

    /// <summary>
    /// Returns the <see cref="Rule.BucketsId"/> of each rule that may have paid for a rule since an instant, also of removed ones. A rule
    /// comes before its own targets.
    /// </summary>
    internal List<string> TargetsSince(Rule rule, long instant)
    {
        HashSet<string> seen = [rule.BucketsId];
        List<string> targets = [];
        Visit(rule.BucketsId);
        return targets;

        void Visit(string id)
        {
            var former = PastOverflows[id].Where(past => past.EndedAt > instant).Select(past => past.Rule.Overflow);
            foreach (var target in former.Append(TargetOf(IndexOfBuckets(id))))
            {
                if (target is not null && seen.Add(target))
                {
                    Visit(target);
                    targets.Insert(0, target);
                }
            }
        }
    }

    /// <summary>Returns the versions that have ended state of these buckets.</summary>
    internal RuleMarks MarksOf(string bucketsId) => Resets.GetValueOrDefault(bucketsId) with { PurgedAt = PurgedAt(bucketsId) };

    /// <summary>Returns the version before which the state of these buckets no longer counts; 0 if they were never purged.</summary>
    internal long PurgedAt(string bucketsId) => Purges.GetValueOrDefault(bucketsId);

    /// <summary>Returns the index of the rule with this <see cref="Rule.BucketsId"/>, or -1.</summary>
    internal int IndexOfBuckets(string bucketsId) =>
        IndexOf(bucketsId) is >= 0 and var index && Rules[index].Buckets is null ? index : _renamed.GetValueOrDefault(bucketsId, -1);

    /// <summary>Returns the id of the rule that has these buckets. Any other name is returned unchanged.</summary>
    internal string RuleIdOf(string bucketsId) => _renamed.TryGetValue(bucketsId, out var index) ? Rules[index].Id : bucketsId;

    /// <summary>Returns the <see cref="Rule.BucketsId"/> of a rule. Any other name is returned unchanged.</summary>
    internal string BucketsIdOf(string ruleId) => IndexOf(ruleId) is >= 0 and var index ? Rules[index].BucketsId : ruleId;

    /// <summary>Returns the rules with another id for one of them. It keeps its buckets, and other rules name it by the new id.</summary>
    internal Rule[] Renamed(int index, string newId)
    {
        var old = Rules[index];
        Rule[] rules = [.. Rules.Select(Follow)];
        rules[index] = old with { Id = newId, Buckets = old.BucketsId == newId ? null : old.BucketsId };
        return rules;

        Rule Follow(Rule rule) => rule with
        {
            InsteadOf = [.. rule.InsteadOf.Select(id => id == old.Id ? newId : id)],
            Overflow = rule.Overflow == old.Id ? newId : rule.Overflow,
            Deliver = rule.Deliver?.CountsAgainst == old.Id ? rule.Deliver with { CountsAgainst = newId } : rule.Deliver,
        };
    }

    /// <summary>Returns the same set with the <see cref="ReplicaMark"/>. A local count must not make another rule pay, so overflows get none.</summary>
    internal RuleSet ForReplica()
    {
        return new(Rules.Select(Mark), Version) { Purges = Purges, Resets = Resets, Past = Past };

        Rule Mark(Rule rule) => rule with { OnReplica = new(rule.Overflow is null && !_overflowTargets.Contains(rule.Id)) };
    }

    /// <summary>Returns the next version, which has the same rules and a mark; see <see cref="IRules.PurgeAsync"/>.</summary>
    /// <exception cref="ArgumentException">The id is invalid, or a rule with another id has these buckets.</exception>
    internal RuleSet Purged(string ruleId) =>
        RuleFields.IdFaultOf(ruleId) is { } fault ? throw new ArgumentException($"The id {fault}.", nameof(ruleId))
        : RuleIdOf(ruleId) is var owner && owner != ruleId
            ? throw new ArgumentException($"The buckets of '{ruleId}' now belong to rule '{owner}'; name that rule to purge them.", nameof(ruleId))
        : new(Rules, Version + 1) { Purges = Purges.SetItem(BucketsIdOf(ruleId), Version + 1) };

    private static FrozenDictionary<string, int> RenamedOf(ImmutableArray<Rule> rules) =>
        rules.Index().Where(one => one.Item.Buckets is not null).ToFrozenDictionary(one => one.Item.BucketsId, one => one.Index, StringComparer.Ordinal);
}
