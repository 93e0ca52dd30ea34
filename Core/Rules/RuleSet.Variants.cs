using System.Collections.Immutable;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <content>Rules that do not hold for all callers in the same way.</content>
public sealed partial class RuleSet
{
    // Null if every rule is the same for all callers, which costs a request nothing.
    private readonly RuleVariants?[]? _variants;

    /// <summary>Returns a rule as it holds for one caller, with the limit that the caller has.</summary>
    /// <param name="index">The index of the rule.</param>
    /// <param name="key">The key of the bucket within the rule.</param>
    /// <param name="caller">
    /// The value that chooses the caller's limit. It is that of the attribute that the rule's limit is <c>by</c>, or an empty text if the caller has
    /// none. Null if it is unknown. The result then has the first limit that needs buckets.
    /// </param>
    /// <returns>The same object for equal arguments.</returns>
    public Rule RuleFor(int index, string key, string? caller) => _variants?[index] is { } variants ? variants.For(key, CallerText.PlanOf(caller)) : Rules[index];

    /// <summary>Whether a rule is not the same for all callers, so that <see cref="RuleFor"/> must be asked.</summary>
    internal bool HasVariants(int index) => _variants?[index] is not null;

    /// <summary>Returns the billing cycle that a request names; null if the rule has no billing day.</summary>
    /// <exception cref="ArgumentException">The day or the time zone is invalid.</exception>
    internal BillingCycle? CycleOf(int index, in Attributes attributes) =>
        _variants?[index]?.Billed is { } billed ? Billing.Read(Rules[index].Id, billed, attributes) : null;

    private static RuleVariants?[]? VariantsOf(ImmutableArray<Rule> rules)
    {
        RuleVariants?[] variants = [.. rules.Select(RuleVariants.Of)];
        return Array.TrueForAll(variants, one => one is null) ? null : variants;
    }
}
