using System.Collections.Frozen;
using System.Collections.Immutable;
using System.ComponentModel;
using Throttle.Core.Rules.Matching;

namespace Throttle.Core.Rules;

/// <summary>An immutable, validated and compiled set of rules with a version. Safe to use from any thread.</summary>
public sealed partial class RuleSet
{
    private readonly FrozenDictionary<string, int> _indexes;
    private readonly CompiledRules _compiled;
    private readonly FrozenSet<string> _overflowTargets;

    // Null if no rule applies instead of another, which costs a match nothing.
    private readonly Replacements? _replacements;
    private readonly CompiledRules?[] _spelled = new CompiledRules?[(int)(IgnoredSpelling.Names | IgnoredSpelling.PathCase | IgnoredSpelling.LastSlash) + 1];

    /// <summary>Validates and compiles rules.</summary>
    /// <param name="rules">The rules, in order.</param>
    /// <param name="version">The version, 0 or more. Later sets have larger versions.</param>
    /// <exception cref="InvalidRulesException">The rules are invalid; the exception lists every fault.</exception>
    public RuleSet(IEnumerable<Rule> rules, long version = 0)
    {
        ArgumentNullException.ThrowIfNull(rules);
        ArgumentOutOfRangeException.ThrowIfNegative(version);
        Rules = [.. rules];
        Version = version;
        var faults = RuleValidator.Validate(Rules);
        if (faults.Count > 0)
        {
            throw new InvalidRulesException(faults);
        }

        _indexes = Rules.Select((rule, i) => KeyValuePair.Create(rule.Id, i)).ToFrozenDictionary(StringComparer.Ordinal);
        _renamed = RenamedOf(Rules);
        _overflowTargets = Rules.Select(rule => rule.Overflow).OfType<string>().ToFrozenSet(StringComparer.Ordinal);
        HasOverflow = _overflowTargets.Count > 0;
        _compiled = new(Rules.Select(AsMatched));
        _replacements = Replacements.Of(Rules, IndexOf);
        _variants = VariantsOf(Rules);
        _comparesEach = Rules.Length <= FewRules && _replacements is null;
    }

    /// <summary>The set without rules, which allows everything.</summary>
    public static RuleSet Empty { get; } = new([]);

    /// <summary>The rules, in order.</summary>
    public ImmutableArray<Rule> Rules { get; }

    /// <summary>The set's version.</summary>
    public long Version { get; }

    /// <summary>
    /// The maximum number of rules that are compared with every request, because none of their conditions contains a text to look them up
    /// by. The work for a batch grows with this number times its requests.
    /// </summary>
    public int CommonRules => _compiled.Index.CommonRules;

    /// <summary>Whether any rule has an <see cref="Rule.Overflow"/>.</summary>
    internal bool HasOverflow { get; }

    /// <summary>Returns the index in <see cref="Rules"/> of the rule with this id, or -1.</summary>
    public int IndexOf(string ruleId) => _indexes.TryGetValue(ruleId, out var index) ? index : -1;

    /// <summary>
    /// Adds the indexes of the matching rules, in order. A rule matches when all its conditions hold, the request has all attributes for
    /// key and cost, its mode is not off, and no other match applies instead of it. If rules differ in an exact, prefix or CIDR condition, the cost grows only with the rules
    /// that nearly match, not with all rules. Nothing is allocated while the buffer has room.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Match(in Attributes attributes, ref MatchBuffer matches) => MatchCounting(attributes, ref matches);

    /// <summary>Whether another rule overflows into this one.</summary>
    internal bool IsOverflowTarget(Rule rule) => _overflowTargets.Contains(rule.Id);

    /// <summary>Returns a rule as requests are matched with it. The target of an overflow matches none.</summary>
    internal Rule AsMatched(Rule rule) => IsOverflowTarget(rule) ? rule with { OnlyByName = true } : rule;

    /// <summary>Returns the index of the rule into which a rule overflows, or -1.</summary>
    internal int OverflowOf(int index) => Rules[index].Overflow is { } target ? IndexOf(target) : -1;

    /// <summary>Returns the index of a rule, and then those of all rules that may pay for it. It is empty for -1.</summary>
    internal IEnumerable<int> ChainOf(int index)
    {
        for (; index >= 0; index = OverflowOf(index))
        {
            yield return index;
        }
    }

    /// <summary>The same as <see cref="Match"/>.</summary>
    /// <returns>The number of rules that were compared one by one. It is the cost of a match, apart from the look-ups.</returns>
    internal int MatchCounting(in Attributes attributes, ref MatchBuffer matches)
    {
        var start = matches.Count;
        var compiled = CompiledFor(attributes);
        compiled.Index.FindCandidates(attributes, ref matches);
        var candidates = matches.Items[start..];
        var examined = candidates.Length;
        var kept = 0;
        foreach (var candidate in candidates)
        {
            if (compiled.All[candidate].IsMatch(attributes))
            {
                candidates[kept++] = candidate;
            }
        }

        matches.SortDistinct(start, kept);
        if (_replacements is not null)
        {
            matches.SortDistinct(start, _replacements.Apply(matches.Items[start..], attributes));
        }

        return examined;
    }

    /// <summary>Returns the rules with patterns that fit these attributes. They are compiled when they are first needed.</summary>
    private CompiledRules CompiledFor(in Attributes attributes) =>
        attributes.Ignores == IgnoredSpelling.None ? _compiled : CompiledFor(attributes.Ignores);

    private CompiledRules CompiledFor(IgnoredSpelling ignored)
    {
        ref var spelled = ref _spelled[(int)ignored];
        return Volatile.Read(ref spelled) ?? (spelled = new(Rules.Select(rule => Spelling.Of(AsMatched(rule), ignored))));
    }
}
