using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>The differences between two lists of rules.</summary>
/// <param name="Added">The rules that are only in the new list, in its order.</param>
/// <param name="Removed">The rules that are only in the old list, in its order.</param>
/// <param name="Changed">The rules that are in both lists with different contents, in the new order.</param>
/// <param name="IsReordered">Whether the common rules have another order.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleDiff(
    IReadOnlyList<Rule> Added, IReadOnlyList<Rule> Removed, IReadOnlyList<RuleChange> Changed, bool IsReordered)
{
    /// <summary>Whether the lists are equal.</summary>
    public bool IsEmpty => Added.Count == 0 && Removed.Count == 0 && Changed.Count == 0 && !IsReordered;

    /// <summary>Compares two lists. Rules are identified by their ids.</summary>
    public static RuleDiff Between(IReadOnlyList<Rule> oldRules, IReadOnlyList<Rule> newRules)
    {
        ArgumentNullException.ThrowIfNull(oldRules);
        ArgumentNullException.ThrowIfNull(newRules);
        var before = oldRules.ToDictionary(rule => rule.Id, StringComparer.Ordinal);
        var after = newRules.ToDictionary(rule => rule.Id, StringComparer.Ordinal);
        var kept = newRules.Where(rule => before.ContainsKey(rule.Id)).ToList();
        return new RuleDiff(
            [.. newRules.Where(rule => !before.ContainsKey(rule.Id))],
            [.. oldRules.Where(rule => !after.ContainsKey(rule.Id))],
            [.. kept.Where(rule => !rule.Equals(before[rule.Id])).Select(rule => Change(before[rule.Id], rule))],
            !kept.Select(rule => rule.Id).SequenceEqual(oldRules.Select(rule => rule.Id).Where(after.ContainsKey), StringComparer.Ordinal));
    }

    private static RuleChange Change(Rule oldRule, Rule newRule)
    {
        var before = RuleFields.ToTexts(oldRule);
        var after = RuleFields.ToTexts(newRule);
        var fields = new List<RuleFieldChange>();
        foreach (var (name, text) in after)
        {
            var old = Find(before, name);
            if (!string.Equals(old, text, StringComparison.Ordinal))
            {
                fields.Add(ChangeOfLongList(name, oldRule, newRule) ?? new RuleFieldChange(name, old, text));
            }
        }

        fields.AddRange(before.Where(field => Find(after, field.Name) is null).Select(field => new RuleFieldChange(field.Name, field.Text, null)));
        return new RuleChange(newRule.Id, fields);
    }

    /// <summary>Shows only the removed and the added entries of a list of networks; null for any other field.</summary>
    private static RuleFieldChange? ChangeOfLongList(string field, Rule oldRule, Rule newRule)
    {
        var before = oldRule.Match.FirstOrDefault(condition => field == $"match.{condition.Attribute}");
        var after = newRule.Match.FirstOrDefault(condition => field == $"match.{condition.Attribute}");
        if (before is null || before.Kind != after?.Kind || Math.Max(before.Patterns.Count, after.Patterns.Count) <= RuleLimits.MaxPatterns)
        {
            return null;
        }

        return new(field, Describe(before, after), Describe(after, before));

        static string Describe(Condition own, Condition other)
        {
            var only = string.Join(", ", own.Patterns.Except(other.Patterns, StringComparer.Ordinal));
            return only.Length == 0 ? $"{own.Patterns.Count} patterns" : $"{own.Patterns.Count} patterns, with {only}";
        }
    }

    private static string? Find(List<(string Name, string Text)> fields, string name)
    {
        foreach (var field in fields)
        {
            if (string.Equals(field.Name, name, StringComparison.Ordinal))
            {
                return field.Text;
            }
        }

        return null;
    }
}
