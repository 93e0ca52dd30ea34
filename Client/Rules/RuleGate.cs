using Throttle.Core.Rules;

namespace Throttle.Client.Rules;

/// <summary>
/// Refuses edits that an older silo could not follow, with an <see cref="InvalidRulesException"/>. The rule grain checks them, and so
/// does its caller, because the grain itself may live on such a silo.
/// </summary>
internal sealed class RuleGate(ClusterFormat format)
{
    public void Check(RuleSet set)
    {
        for (var i = 0; i < set.Rules.Length; i++)
        {
            if (set.Rules[i] is { OnlyByName: true, Id: var id } && !format.Has(ClusterFormat.RequestLife))
            {
                throw new InvalidRulesException(
                    [new($"rules[{i}]", $"Rule '{id}': the field only-by-name needs version 0.3.0 or later on every silo; finish the upgrade first.")]);
            }
        }
    }
}
