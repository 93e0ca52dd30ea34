using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>
/// Finds the few rules that may match a request. Each rule is indexed by one of its conditions, once for each pattern. The index uses the
/// condition that the rule shares with the fewest others. A rule without conditions is indexed by an attribute that it requires.
/// </summary>
internal sealed class RuleIndex
{
    private readonly Dictionary<string, AttributeIndex> _attributes = new(StringComparer.Ordinal);
    private readonly List<int> _unconditional = [];
    private readonly IgnoredSpelling _ignored;

    /// <summary>
    /// The number of rules that are compared with every request, because they are indexed by any value of an attribute, or not at all.
    /// </summary>
    public int CommonRules { get; private set; }

    private RuleIndex(IgnoredSpelling ignored) => _ignored = ignored;

    public static RuleIndex Build(CompiledRule[] rules, IgnoredSpelling ignored)
    {
        var sharers = CountSharers(rules);
        var index = new RuleIndex(ignored);
        for (var i = 0; i < rules.Length; i++)
        {
            if (rules[i].CanMatch)
            {
                index.File(i, rules[i], sharers);
            }
        }

        foreach (var attribute in index._attributes.Values)
        {
            attribute.Freeze();
        }

        return index;
    }

    /// <summary>Adds every rule that may match, in no particular order. Some may be added twice.</summary>
    public void FindCandidates(in Attributes attributes, ref MatchBuffer candidates)
    {
        foreach (var rule in _unconditional)
        {
            candidates.Add(rule);
        }

        if (_attributes.Count == 0)
        {
            return;
        }

        for (var i = 0; i < attributes.Count; i++)
        {
            var (name, value) = attributes[i];
            if (_attributes.TryGetValue(name, out var index) && IsFirst(attributes, i, name))
            {
                index.Find(value, ref candidates);
            }
        }

        foreach (var (name, alias) in attributes.Aliases)
        {
            if (attributes.MatchesAliases || Spelling.IsRoute(name))
            {
                _attributes.GetValueOrDefault(name)?.Find(Spelling.OfValue(name, alias, _ignored), ref candidates);
            }
        }
    }

    private static bool IsFirst(in Attributes attributes, int place, string name)
    {
        for (var i = 0; i < place; i++)
        {
            if (string.Equals(attributes[i].Name, name, StringComparison.Ordinal))
            {
                return false;
            }
        }

        return true;
    }

    private static Dictionary<IndexKey, int> CountSharers(CompiledRule[] rules)
    {
        var sharers = new Dictionary<IndexKey, int>();
        foreach (var rule in rules.Where(rule => rule.CanMatch))
        {
            foreach (var key in Choices(rule).SelectMany(choice => choice))
            {
                sharers[key] = sharers.GetValueOrDefault(key) + 1;
            }
        }

        return sharers;
    }

    /// <summary>Returns the ways to index a rule: for each condition and each required attribute, the keys that find it.</summary>
    private static IEnumerable<HashSet<IndexKey>> Choices(CompiledRule rule)
    {
        foreach (var condition in rule.Conditions)
        {
            yield return [.. condition.Patterns.Select(pattern => IndexKey.Of(condition.Attribute, pattern))];
            if (condition.Patterns.Any(pattern => pattern is { Kind: PatternKind.Glob, Suffix.Length: > 0 }))
            {
                yield return [.. condition.Patterns.Select(pattern => IndexKey.OfEnd(condition.Attribute, pattern))];
            }

            if (condition.Patterns.Any(pattern => pattern.Middle.Length > 0))
            {
                yield return [.. condition.Patterns.Select(pattern => IndexKey.OfMiddle(condition.Attribute, pattern))];
            }
        }

        foreach (var name in rule.Needed)
        {
            yield return [IndexKey.Presence(name)];
        }
    }

    /// <summary>
    /// Ranks keys that equally many rules share by how many values find them. Exact text is best, then blocks, then longer prefixes and
    /// suffixes, then inner parts.
    /// </summary>
    private static int Breadth(IndexKey key) => key.Kind switch
    {
        PatternKind.Exact => 0,
        PatternKind.Block => 1,

        // Searching for inner parts is the most expensive, so only the presence of an attribute ranks lower.
        PatternKind.Glob => int.MaxValue - key.Text.Length,
        _ => key.Text.Length == 0 ? int.MaxValue : 1 + RuleLimits.MaxPatternLength - key.Text.Length + 1,
    };

    private void File(int ruleIndex, CompiledRule rule, Dictionary<IndexKey, int> sharers)
    {
        HashSet<IndexKey>? best = null;
        var bestCost = (Sharers: int.MaxValue, Breadth: int.MaxValue);
        foreach (var choice in Choices(rule))
        {
            var cost = (choice.Sum(key => sharers[key]), choice.Max(Breadth));
            if (best is null || cost.CompareTo(bestCost) < 0)
            {
                best = choice;
                bestCost = cost;
            }
        }

        CommonRules += best is null || best.Any(key => key is { Kind: PatternKind.Prefix, Text: "" }) ? 1 : 0;
        if (best is null)
        {
            _unconditional.Add(ruleIndex);
            return;
        }

        foreach (var key in best)
        {
            if (!_attributes.TryGetValue(key.Attribute, out var index))
            {
                _attributes.Add(key.Attribute, index = new AttributeIndex(ValueForm.Of(key.Attribute, _ignored)));
            }

            index.Add(key, ruleIndex);
        }
    }
}
