using System.Runtime.CompilerServices;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>A condition with its patterns compiled.</summary>
internal readonly struct CompiledCondition
{
    // Up to this number, comparing each pattern is faster than using an index.
    private const int FewPatterns = 16;

    private readonly ValueForm _form;
    private readonly bool _isRoute;
    private readonly AttributeIndex? _index;

    /// <param name="source">The condition.</param>
    /// <param name="ignored">The differences for which its patterns were normalized; see <see cref="Spelling.Of"/>.</param>
    public CompiledCondition(Condition source, IgnoredSpelling ignored = IgnoredSpelling.None)
    {
        Source = source;
        _form = ValueForm.Of(source.Attribute, ignored);
        _isRoute = Spelling.IsRoute(source.Attribute);
        var isAddress = AddressText.IsAddressAttribute(source.Attribute);
        var isPath = Spelling.IsPath(source.Attribute);
        var hasSegments = !Spelling.IsUserAgent(source.Attribute);
        var texts = source.Patterns.Distinct(StringComparer.Ordinal);
        Patterns = [.. texts.Select(text => Pattern.Parse(text, isAddress, isPath, hasSegments))];

        // Each block would parse the address again.
        var needsIndex = Patterns.Length > FewPatterns || Patterns.Count(pattern => pattern.Kind == PatternKind.Block) > 1;
        _index = needsIndex ? IndexOf(Patterns) : null;
    }

    public Condition Source { get; }

    public string Attribute => Source.Attribute;

    public Pattern[] Patterns { get; }

    /// <summary>Whether the value matches one of the patterns.</summary>
    public bool IsMatch(string value)
    {
        value = _form.Normalize(value);
        if (_index is not null)
        {
            return IsMatchByIndex(value, out _);
        }

        foreach (var pattern in Patterns)
        {
            if (pattern.IsMatch(value))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether the value of a request matches, or one of its aliases that count.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool IsMatch(string value, in Attributes attributes) =>
        IsMatch(value) || ((attributes.MatchesAliases || _isRoute) && IsAliasMatch(attributes));

    /// <summary>Whether a request is excluded by a condition of the kind not or absent.</summary>
    public bool Excludes(in Attributes attributes) =>
        attributes.Find(Attribute) is { } value && (Source.Kind == ConditionKind.Absent || IsMatch(value, attributes));

    /// <summary>Matches a normalized value with a long list of patterns.</summary>
    /// <param name="value">The value.</param>
    /// <param name="compared">The number of patterns that were compared one by one.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal bool IsMatchByIndex(string value, out int compared)
    {
        var candidates = new MatchBuffer(stackalloc int[16]);
        _index!.Find(value, ref candidates);
        var isMatch = false;
        for (compared = 0; compared < candidates.Count && !isMatch; compared++)
        {
            isMatch = Patterns[candidates.Items[compared]].IsMatch(value);
        }

        candidates.Dispose();
        return isMatch;
    }

    private static AttributeIndex IndexOf(Pattern[] patterns)
    {
        var index = new AttributeIndex(default);
        foreach (var (place, pattern) in patterns.Index())
        {
            index.Add(IndexKey.OfLongestText(pattern), place);
        }

        index.Freeze();
        return index;
    }

    private bool IsAliasMatch(in Attributes attributes)
    {
        foreach (var (name, alias) in attributes.Aliases)
        {
            if (name == Attribute && IsMatch(Spelling.OfValue(name, alias, attributes.Ignores)))
            {
                return true;
            }
        }

        return false;
    }
}
