namespace Throttle.Core.Rules;

/// <summary>A rule in its set, which has the variants of the rule for plans and groups.</summary>
internal readonly record struct PlacedRule(RuleSet Set, int Index)
{
    public Rule Rule => Set.Rules[Index];

    /// <summary>Finds the rule with a <see cref="Rule.BucketsId"/>; null if there is none.</summary>
    public static PlacedRule? Find(RuleSet set, string bucketsId)
    {
        var index = set.IndexOfBuckets(bucketsId);
        return index < 0 ? null : new(set, index);
    }

    /// <summary>Returns the stand-in for a removed rule. It has the same buckets and no limit, so that their balances and quotas rest.</summary>
    public static PlacedRule Removed(string bucketsId, ValueList<KeyPart>? key = null) => new(new([LimitBy.Unlimited(bucketsId) with { Key = key ?? [] }]), 0);

    /// <inheritdoc cref="RuleSet.RuleFor"/>
    public Rule For(string key, string? caller) => Set.RuleFor(Index, key, caller);
}
