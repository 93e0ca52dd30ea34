namespace Throttle.Core.Rules.Matching;

/// <summary>The compiled rules of a set, and their index.</summary>
internal sealed class CompiledRules
{
    /// <param name="rules">The rules.</param>
    /// <param name="views">The view of each rule; null if none has one.</param>
    /// <param name="ignored">The differences in spelling that the patterns ignore.</param>
    public CompiledRules(IEnumerable<Rule> rules, RuleView?[]? views, IgnoredSpelling ignored = IgnoredSpelling.None)
    {
        var spelled = ignored == IgnoredSpelling.None ? rules : rules.Select(rule => Spelling.Of(rule, ignored));
        All = [.. spelled.Select((rule, i) => new CompiledRule(rule, views?[i], ignored))];
        Index = RuleIndex.Build(All, ignored);
    }

    /// <summary>The rules, in the set's order.</summary>
    public CompiledRule[] All { get; }

    /// <summary>Finds the rules that may match a request.</summary>
    public RuleIndex Index { get; }

    public PathExemptions Exemptions => field ??= new(All);
}
