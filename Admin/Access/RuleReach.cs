using Throttle.Core.Rules;
using Throttle.Core.Rules.Matching;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Server.Access;

/// <summary>Compares the requests that two rules can match, whatever their modes. An answer is true only if the conditions prove it.</summary>
internal static class RuleReach
{
    /// <summary>Whether a rule stays within the conditions of another one. A rule without conditions reaches the requests that have its key attributes.</summary>
    public static bool IsWithin(Rule inner, Rule outer) => !outer.OnlyByName && (outer.Match.Count > 0 ? outer.Match : ConditionsOf(outer))
        .All(wide => ConditionsOf(inner).Any(narrow => narrow.Attribute == wide.Attribute && Implies(narrow, wide)));

    /// <summary>Whether no request matches both rules.</summary>
    public static bool AreDisjoint(Rule first, Rule second) => first.OnlyByName || second.OnlyByName
        || ConditionsOf(first).Any(a => ConditionsOf(second).Any(b => a.Attribute == b.Attribute && (Excludes(a, b) || Excludes(b, a))));

    private static IEnumerable<Condition> ConditionsOf(Rule rule) => rule.Match.Concat(rule.Key.Select(part => Condition.Present(part.Attribute)));

    private static bool Implies(Condition narrow, Condition wide) => (narrow.Kind, wide.Kind) switch
    {
        (ConditionKind.Matches, ConditionKind.Matches) => Contains(wide, narrow),
        (ConditionKind.Matches, ConditionKind.Not) => AreDisjoint(narrow, wide),
        (ConditionKind.Not, ConditionKind.Not) => Contains(narrow, wide),
        (ConditionKind.Matches or ConditionKind.Present, ConditionKind.Present) or (ConditionKind.Absent, ConditionKind.Absent or ConditionKind.Not) => true,
        _ => false,
    };

    private static bool Excludes(Condition a, Condition b) => (a.Kind, b.Kind) switch
    {
        (ConditionKind.Matches, ConditionKind.Matches) => AreDisjoint(a, b),
        (ConditionKind.Not, ConditionKind.Matches) => Contains(a, b),
        (ConditionKind.Absent, ConditionKind.Matches or ConditionKind.Present) => true,
        _ => false,
    };

    private static bool Contains(Condition outer, Condition inner)
    {
        var wide = Compile(outer, outer.Patterns);
        return Compile(inner, inner.Patterns.Except(outer.Patterns, StringComparer.Ordinal)).All(narrow => wide.Any(pattern => Contains(pattern, narrow)));
    }

    private static bool Contains(Pattern outer, Pattern inner) => (outer.Kind, inner.Kind) switch
    {
        (_, PatternKind.Exact) => outer.IsMatch(inner.Literal),
        (PatternKind.Block, PatternKind.Block) => outer.Block.PrefixLength <= inner.Block.PrefixLength && outer.Block.Contains(inner.Block),
        (PatternKind.Prefix, _) => inner.Literal.StartsWith(outer.Literal, StringComparison.Ordinal),
        (PatternKind.Suffix, _) => inner.Suffix.EndsWith(outer.Suffix, StringComparison.Ordinal),
        _ => false,
    };

    private static bool AreDisjoint(Condition a, Condition b)
    {
        var others = Compile(b, SpellingsOf(b));
        return Compile(a, SpellingsOf(a)).All(one => others.All(other => AreDisjoint(one, other)));
    }

    private static bool AreDisjoint(Pattern a, Pattern b) => (a.Kind, b.Kind) switch
    {
        (PatternKind.Exact, _) => !b.IsMatch(a.Literal),
        (_, PatternKind.Exact) => !a.IsMatch(b.Literal),
        (PatternKind.Block, PatternKind.Block) => !Contains(a, b) && !Contains(b, a),
        _ => !(a.Literal.StartsWith(b.Literal, StringComparison.Ordinal) || b.Literal.StartsWith(a.Literal, StringComparison.Ordinal))
            || !(a.Suffix.EndsWith(b.Suffix, StringComparison.Ordinal) || b.Suffix.EndsWith(a.Suffix, StringComparison.Ordinal)),
    };

    /// <summary>Some callers ignore the case of values and the last slash of a path, so patterns must differ in more than that.</summary>
    private static IEnumerable<string> SpellingsOf(Condition condition) => condition.Patterns.Select(text => text.ToLowerInvariant())
        .SelectMany(text => condition.Attribute == "path" && text.StartsWith('/') && !text.EndsWith('/') ? [text, text + "/"] : new[] { text });

    private static Pattern[] Compile(Condition condition, IEnumerable<string> patterns) =>
        new CompiledCondition(condition with { Patterns = [.. patterns] }).Patterns;
}
