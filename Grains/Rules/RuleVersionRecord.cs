using System.ComponentModel;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Rules;

/// <summary>One version of the cluster's rules in storage, with the steps back to the rules before it.</summary>
/// <param name="Version">The version.</param>
/// <param name="Rules">The <see cref="RuleDelta.Rules"/> of the steps back.</param>
/// <param name="Removed">The <see cref="RuleDelta.Removed"/> of the steps back.</param>
/// <param name="Order">The <see cref="RuleDelta.Order"/> of the steps back.</param>
[GenerateSerializer]
[Alias("throttle.RuleVersionRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleVersionRecord(
    [property: Id(0)] RuleVersionWire Version,
    [property: Id(1)] RuleWire[] Rules,
    [property: Id(2)] string[] Removed,
    [property: Id(3)] string[]? Order)
{
    /// <summary>Creates the record of a version that replaces other rules.</summary>
    internal static RuleVersionRecord Of(RuleSet set, IReadOnlyList<Rule> before, DateTimeOffset at, EditNote note)
    {
        var undo = RuleDelta.Between(set.Rules, before);
        return new(RuleVersionWire.From(RuleVersion.Of(set, before, at, note)), [.. undo.Rules.Select(RuleWire.From)], [.. undo.Removed], undo.Order?.ToArray());
    }

    /// <summary>Returns the rules of the version before, from those of this one.</summary>
    internal IReadOnlyList<Rule> Undo(IReadOnlyList<Rule> rules) => new RuleDelta(Array.ConvertAll(Rules, rule => rule.ToRule()), Removed, Order).Apply(rules);
}
