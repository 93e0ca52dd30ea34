using System.Collections.Immutable;

namespace Throttle.Core.Rules.Matching;

/// <summary>
/// Knows which rules apply instead of others. A rule that matches a request switches off the rules that it names, even if another rule
/// switches off the rule itself. A rule that is not enforced cannot switch off an enforced one.
/// </summary>
internal sealed class Replacements
{
    private readonly ImmutableArray<Rule> _rules;

    // For each rule, the indexes of the rules that it names.
    private readonly int[][] _named;

    private readonly RuleView?[]? _views;

    private Replacements(ImmutableArray<Rule> rules, RuleView?[]? views, int[][] named) => (_rules, _views, _named) = (rules, views, named);

    /// <summary>Returns the replacements among valid rules; null if no rule names another.</summary>
    public static Replacements? Of(ImmutableArray<Rule> rules, RuleView?[]? views, Func<string, int> indexOf) =>
        rules.Any(rule => rule.InsteadOf.Count > 0)
            ? new(rules, views, [.. rules.Select(rule => rule.InsteadOf.Select(indexOf).ToArray())])
            : null;

    /// <summary>Moves the rules that apply to the front.</summary>
    /// <param name="matches">The matching rules, in order and without duplicates.</param>
    /// <param name="attributes">The request's attributes.</param>
    /// <returns>The number of rules that apply. They are still in order.</returns>
    public int Apply(Span<int> matches, in Attributes attributes)
    {
        // A replaced rule stays in its place as a negative number, so that the search still works.
        for (var i = 0; i < matches.Length; i++)
        {
            var rule = IndexOf(matches[i]);
            foreach (var other in _named[rule])
            {
                if (Find(matches, other) is >= 0 and var place && CanReplace(rule, other, attributes))
                {
                    matches[place] = ~other;
                }
            }
        }

        var kept = 0;
        foreach (var rule in matches)
        {
            if (rule >= 0)
            {
                matches[kept++] = rule;
            }
        }

        return kept;
    }

    /// <summary>Returns the rule that applies instead of another one; null if there is none.</summary>
    /// <param name="matches">All matching rules.</param>
    /// <param name="rule">The index of the other rule.</param>
    /// <param name="attributes">The request's attributes.</param>
    public Rule? FindReplacing(IEnumerable<int> matches, int rule, in Attributes attributes)
    {
        foreach (var match in matches)
        {
            if (_named[match].Contains(rule) && CanReplace(match, rule, attributes))
            {
                return _rules[match];
            }
        }

        return null;
    }

    private static int IndexOf(int match) => match < 0 ? ~match : match;

    private static int Find(ReadOnlySpan<int> matches, int rule)
    {
        var (low, high) = (0, matches.Length - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var found = IndexOf(matches[middle]);
            if (found == rule)
            {
                return middle;
            }

            (low, high) = found < rule ? (middle + 1, high) : (low, middle - 1);
        }

        return -1;
    }

    private bool CanReplace(int rule, int other, in Attributes attributes) =>
        _rules[other].Mode != RuleMode.Enforce || IsEnforced(_rules[rule], _views?[rule], attributes);

    private static bool IsEnforced(Rule rule, RuleView? view, in Attributes attributes) =>
        rule.Mode == RuleMode.Enforce
        && (rule.Percent == 100 || KeyShare.Contains(rule.KeyOf(view?.Of(attributes) ?? attributes), rule.Percent));
}
