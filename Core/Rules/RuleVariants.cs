using System.Collections.Frozen;
using Throttle.Core.Budgets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>A rule with each of its limits, and as a shadow rule for the keys for which it is not enforced.</summary>
internal sealed class RuleVariants
{
    private static readonly int MaxMembers = MemoryBudget.FitCache(10_000, bytesEach: 1_000);
    private readonly int _percent;
    private readonly Variant _own;
    private readonly Variant _unknown;
    private readonly FrozenDictionary<string, Variant> _plans;

    // Groups can have any number of members, so only the latest are kept.
    private readonly RecentCache<string, Variant>? _members;

    private RuleVariants(Rule rule)
    {
        _percent = rule.Percent;
        _own = new(rule, rule.Limit);
        _unknown = new(rule, rule.LimitFor(null));
        _plans = (rule.Plans?.All ?? []).ToFrozenDictionary(plan => plan.Value, plan => new Variant(rule, plan.Limit), StringComparer.Ordinal);
        _members = rule.Limit is FairShareSpec ? new(MaxMembers) { PlacesOf = MemoryBudget.PlacesOf } : null;
        Billed = Billing.Of(rule);
    }

    /// <inheritdoc cref="Billing.Of"/>
    public FixedWindowSpec? Billed { get; }

    /// <summary>Returns the variants of a rule; null if it is the same for all callers.</summary>
    public static RuleVariants? Of(Rule rule) => rule is { HasOwnLimits: false, Percent: 100 } ? null : new(rule);

    /// <inheritdoc cref="RuleSet.RuleFor"/>
    public Rule For(string key, string? caller)
    {
        var variant = caller is null ? _unknown : _members is null ? _plans.GetValueOrDefault(caller, _own) : _members.Find(caller) ?? AddMember(caller);
        return _percent == 100 || KeyShare.Contains(key, _percent) ? variant.Rule : variant.Shadow;
    }

    private Variant AddMember(string member) => _members!.Add(member, new(_own.Rule, ((FairShareSpec)_own.Rule.Limit).For(member)));

    /// <summary>A rule with one of its limits.</summary>
    private sealed class Variant
    {
        public Variant(Rule rule, LimiterSpec limit)
        {
            // All limits together decide whether buckets are stored, because a bucket is looked for before its caller is known.
            Rule = ReferenceEquals(rule.Limit, limit)
                ? rule
                : rule with { Limit = limit, Durability = rule.IsPersisted() ? Durability.Persisted : Durability.Memory };
            Shadow = Rule with { Mode = RuleMode.Shadow };
        }

        public Rule Rule { get; }

        public Rule Shadow { get; }
    }
}
