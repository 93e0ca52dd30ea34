using Spectre.Console;
using Spectre.Console.Rendering;
using Throttle.Core.Rules;
using Throttle.Server.Hosting;
using Rule = Throttle.Core.Rules.Rule;

namespace Throttle.Cli;

/// <summary>Rules as a table.</summary>
internal static class RuleTable
{
    /// <summary>The longest name that a table does not break, so that it stays readable at 80 columns.</summary>
    public const int LongestUnbrokenId = 24;

    /// <summary>One row a rule.</summary>
    public static IRenderable Create(IReadOnlyList<Rule> rules)
    {
        var table = Tables.Create("Rule", "Matches", "Key", "Limit");
        table.Columns[0].NoWrap = rules.All(rule => RuleText.Name(rule).Length <= LongestUnbrokenId);
        var targets = rules.Select(rule => rule.Overflow).ToHashSet(StringComparer.Ordinal);
        foreach (var rule in rules)
        {
            var match = targets.Contains(rule.Id) ? ["by overflow or name"] : RuleText.Match(rule);
            table.AddRow(
                Tables.Text(RuleText.Name(rule)),
                Lines(match),
                Tables.Text(RuleText.Key(rule)),
                Lines(RuleText.Limit(rule).Concat(MoreLines(rule))));
        }

        return table;
    }

    /// <summary><c>token-bucket: capacity 20, refill 10/s</c></summary>
    public static string Limit(Rule rule) => string.Join(": ", RuleText.Limit(rule));

    /// <summary>Only where it is not left to the limit's numbers, which stand above it.</summary>
    private static IEnumerable<string> MoreLines(Rule rule)
    {
        if (rule.Durability != Durability.Auto)
        {
            yield return $"durability {RuleFields.ToJson(rule)["durability"]}";
        }

        if (rule.InsteadOf.Count > 0)
        {
            yield return $"instead of {string.Join(", ", rule.InsteadOf)}";
        }

        if (rule.Overflow is { } target)
        {
            yield return $"overflow into {target}";
        }

        if (rule.AcrossRegions)
        {
            yield return "across regions";
        }
    }

    private static Text Lines(IEnumerable<string> lines) => new(string.Join('\n', lines.Select(Tables.Printable)));
}
