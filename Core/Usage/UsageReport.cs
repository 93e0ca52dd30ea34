using Throttle.Core.Rules;

namespace Throttle.Core.Usage;

/// <summary>The counts by rule and node.</summary>
/// <param name="Since">The start of the counts.</param>
/// <param name="Nodes">The nodes, ordered by name.</param>
/// <param name="Rows">The counts that are not zero, ordered by rule and node.</param>
public sealed record UsageReport(DateTimeOffset Since, IReadOnlyList<UsageNode> Nodes, IReadOnlyList<UsageRow> Rows)
{
    /// <summary>Stands for removed rules when there are too many to keep each of them. No rule can have this id.</summary>
    public const string RemovedRules = "(removed)";

    /// <summary>The end of a name that stands for the keys for which a rule is only a shadow rule. No id of a rule ends like this.</summary>
    private const string Shadow = " (shadow)";

    /// <summary>Stands for nodes that ended long ago. No node has this name.</summary>
    public const string EarlierNodes = "(earlier)";

    /// <summary>The number of removed rules that are kept by id: those that were removed last.</summary>
    public const int MaxRemovedRules = 1_000;

    /// <summary>
    /// Returns the name under which an enforced rule counts the keys for which it is only a shadow rule; see <see cref="Rule.Percent"/>. So these
    /// counts never mix with the others.
    /// </summary>
    public static string ShadowOf(string ruleId) => ruleId + Shadow;

    /// <summary>Returns the id of the rule to which a name in a report belongs.</summary>
    public static string RuleOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.EndsWith(Shadow, StringComparison.Ordinal) ? name[..^Shadow.Length] : name;
    }

    /// <summary>Whether a name in a report belongs to one of these rules.</summary>
    public static bool IsOf(string name, RuleSet rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        return rules.IndexOf(RuleOf(name)) >= 0;
    }
}
