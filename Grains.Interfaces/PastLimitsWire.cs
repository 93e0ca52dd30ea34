using System.ComponentModel;
using Throttle.Core.Rules;

namespace Throttle.Grains.Interfaces;

/// <summary>The limits that a rule had until an edit, for wires and storage.</summary>
/// <param name="Rule">The fields that decide about limits, under the id of the rule's buckets.</param>
/// <param name="EndedBy">The version of the edit.</param>
/// <param name="EndedAt">The instant of the edit in ticks.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.PastLimitsWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PastLimitsWire([property: Id(0)] RuleWire Rule, [property: Id(1)] long EndedBy, [property: Id(2)] long EndedAt)
{
    internal static PastLimitsWire From(PastLimits past) => new(RuleWire.From(past.Rule), past.EndedBy, past.EndedAt);

    internal PastLimits ToLimits() => new(Rule.ToRule(), EndedBy, EndedAt);
}
