using System.Collections.Frozen;
using System.Collections.Immutable;
using System.ComponentModel;
using Throttle.Core.Limiters;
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

    // Null if every rule counts the attributes as they are.
    private readonly RuleView?[]? _views;
    private readonly CompiledRules?[] _spelled = new CompiledRules?[2 * (int)Spelling.StarNeedsSlash];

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
        _views = RuleView.OfAll(Rules, ChainOf);
        _compiled = new(Rules.Select(AsMatched), _views);
        _replacements = Replacements.Of(Rules, _views, IndexOf);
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

    /// <summary>The attributes and spellings that the conditions test.</summary>
    internal TestedSpellings Tested => field ??= new(Rules.SelectMany(rule => rule.Match));

    /// <summary>The names of all attributes that a rule reads.</summary>
    internal FrozenSet<string> ReadAttributes => field ??= Rules.SelectMany(RuleNames.ReadBy).ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Whether a name in braces in a path's pattern may choose a plan.</summary>
    internal bool HasPlansByParameter => PlanParameters.Length > 0;

    private string?[] PlanParameters =>
        field ??= [.. Rules.Select(rule => rule.Plans?.By).Intersect(RuleView.ParametersOf(Rules.SelectMany(rule => rule.Match)))];

    /// <summary>Returns the index in <see cref="Rules"/> of the rule with this id, or -1.</summary>
    public int IndexOf(string ruleId) => _indexes.TryGetValue(ruleId, out var index) ? index : -1;

    /// <summary>
    /// Adds the indexes of the matching rules, in order. A rule matches when all its conditions hold, the request has all attributes for
    /// key and cost, its mode is not off, and no other match applies instead of it. If rules differ in an exact, prefix or CIDR condition, the cost grows only with the rules
    /// that nearly match, not with all rules. Nothing is allocated while the buffer has room.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public void Match(in Attributes attributes, ref MatchBuffer matches)
    {
        if (HasOneReading(attributes))
        {
            MatchCounting(attributes, ref matches);
            return;
        }

        var start = matches.Count;
        MatchReadings(attributes, ref matches);
        if (attributes.WithoutPathParameters() is { } bare)
        {
            MatchReadings(bare, ref matches);
        }

        if (IsExemptByClaimedBase(attributes))
        {
            Match(attributes.WithoutClaimedBase(), ref matches);
        }

        matches.SortDistinct(start, matches.Count - start);
    }

    /// <summary>Returns the result of <see cref="Match"/> as an array.</summary>
    internal int[] MatchAll(in Attributes attributes)
    {
        var matches = new MatchBuffer(stackalloc int[16]);
        Match(attributes, ref matches);
        var indexes = matches.Items.ToArray();
        matches.Dispose();
        return indexes;
    }

    /// <summary>Whether the claimed base of a request alone would meet a <c>not</c> condition or an exception.</summary>
    internal bool IsExemptByClaimedBase(in Attributes attributes) =>
        attributes.HasClaimedBase() && CompiledFor(attributes).Exemptions.HoldForBaseOf(attributes);

    /// <summary>Whether a rule matches a request as it is written, and also without the parameters of its path.</summary>
    /// <remarks>If other requests are refused, having a rule is an exemption, which no other spelling may earn.</remarks>
    internal bool CoversEachReading(in Attributes attributes)
    {
        if (attributes.HasClaimedBase() && IsUnlimited(attributes.WithOtherEnd()))
        {
            return CoversEachReading(attributes.WithoutClaimedBase());
        }

        var matches = new MatchBuffer(stackalloc int[16]);
        MatchCounting(attributes, ref matches);
        var asWritten = matches.Count;
        var bare = attributes.WithoutPathParameters();
        if (bare is not null)
        {
            MatchCounting(bare.Value, ref matches);
        }

        var isCovered = asWritten > 0 && (bare is null || matches.Count > asWritten);
        matches.Dispose();
        return isCovered;
    }

    /// <summary>Whether <see cref="AttributesFor"/> can differ from the attributes of a request.</summary>
    internal bool HasView(int index, in Attributes attributes = default) => ViewFor(index, attributes) is not null;

    /// <summary>Returns the attributes from which a rule makes its key, cost and plan; see <see cref="RuleView"/>.</summary>
    internal Attributes AttributesFor(int index, in Attributes attributes) => ViewFor(index, attributes)?.Of(attributes) ?? attributes;

    /// <summary>Returns the attributes that a rule reads, and that a name in braces can supply.</summary>
    internal string[] ParametersOf(int index) => _views?[index]?.Parameters ?? [];

    /// <summary>Returns the attributes from which a present or former target of a rule makes its cost and plan.</summary>
    internal Attributes AttributesForTarget(int target, int head, in Attributes attributes)
    {
        var ofHead = AttributesFor(head, attributes);
        if (ofHead.Count == attributes.Count)
        {
            return AttributesFor(target, attributes);
        }

        var view = ViewFor(target, attributes) ?? RuleView.OfAliases;
        return view.Of(attributes, [.. ofHead.Skip(attributes.Count)]);
    }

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

    /// <summary>The same as <see cref="Match"/>, for one reading.</summary>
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

    /// <summary>Whether rules match a request, and none of them has a limit.</summary>
    private bool IsUnlimited(in Attributes attributes)
    {
        var indexes = MatchAll(attributes);
        return indexes.Length > 0 && Array.TrueForAll(indexes, index => Rules[index].Limit is UnlimitedSpec);
    }

    private RuleView? ViewFor(int index, in Attributes attributes) =>
        _views?[index] ?? (attributes.Spellings.HasFlag(OtherSpellings.AliasesInKeys) ? RuleView.OfAliases : null);

    private bool HasOneReading(in Attributes attributes) =>
        attributes.Spellings == OtherSpellings.None || Tested.Of(attributes) == OtherSpellings.None;

    /// <summary>Adds the matches under each combination of the differences that an application may ignore.</summary>
    private void MatchReadings(in Attributes attributes, ref MatchBuffer matches)
    {
        var noticed = Tested.Of(attributes) & ~OtherSpellings.Parameters;
        for (var ignored = OtherSpellings.None; ignored <= noticed; ignored++)
        {
            if (noticed.HasFlag(ignored))
            {
                MatchCounting(attributes.AsReading(ignored), ref matches);
            }
        }
    }

    /// <summary>Returns the rules with patterns that fit these attributes. They are compiled when they are first needed.</summary>
    private CompiledRules CompiledFor(in Attributes attributes) =>
        attributes.Ignores == IgnoredSpelling.None ? _compiled : CompiledFor(attributes.Ignores);

    private CompiledRules CompiledFor(IgnoredSpelling ignored)
    {
        ref var spelled = ref _spelled[(int)ignored];
        return Volatile.Read(ref spelled) ?? (spelled = new(Rules.Select(AsMatched), _views, ignored));
    }
}
