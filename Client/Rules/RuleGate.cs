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
        for (var i = 0; i < set.Rules.Length && !format.Has(ClusterFormat.RequestLife); i++)
        {
            Check(set.Rules[i], $"rules[{i}]");
        }
    }

    public void Check(KeyOverride value) => Check(new Rule { Id = value.Rule, Limit = value.Limit }, "limit");

    public void CheckPurge() => Require("", "A purge");

    private void Check(Rule rule, string path)
    {
        if (rule.OnlyByName)
        {
            Require(path, $"Rule '{rule.Id}': the field only-by-name", ClusterFormat.RequestLife, "0.3.0");
        }
        else if (RuleFields.PackWithoutExtensions(rule).FirstExtension is { } field)
        {
            Require(path, $"Rule '{rule.Id}': the field {field}");
        }
    }

    private void Require(string path, string subject, int needed = ClusterFormat.Ledger, string version = "0.2.0")
    {
        if (!format.Has(needed))
        {
            throw new InvalidRulesException([new(path, $"{subject} needs version {version} or later on every silo; finish the upgrade first.")]);
        }
    }
}
