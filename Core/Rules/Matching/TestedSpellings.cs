using System.Collections.Frozen;

namespace Throttle.Core.Rules.Matching;

/// <summary>Knows which differences in spelling the conditions of a set can notice. Most requests then need only one reading.</summary>
internal sealed class TestedSpellings
{
    private readonly FrozenSet<string> _attributes;
    private readonly string[] _paths;

    // The differences that matter even for a path in lower case without a last slash.
    private readonly OtherSpellings _ofPatterns;

    public TestedSpellings(IEnumerable<Rule> rules)
    {
        var conditions = rules.SelectMany(rule => rule.Match).Where(condition => condition.Patterns.Count > 0).ToList();
        _attributes = conditions.Select(condition => condition.Attribute).ToFrozenSet(StringComparer.Ordinal);
        _paths = [.. _attributes.Where(Spelling.IsPath)];
        var ofPaths = conditions.Where(condition => Spelling.IsPath(condition.Attribute));
        foreach (var pattern in ofPaths.SelectMany(condition => condition.Patterns))
        {
            _ofPatterns |= OfText(pattern.TrimEnd('*'));
        }
    }

    /// <summary>Whether a condition has patterns for an attribute.</summary>
    public bool HasPatternsFor(string attribute) => _attributes.Contains(attribute);

    /// <summary>Returns those of a request's other spellings under which other rules may match.</summary>
    public OtherSpellings Of(in Attributes request)
    {
        var noticed = HasTestedAlias(request) ? OtherSpellings.Aliases : OtherSpellings.None;
        if ((request.Spellings & OtherSpellings.OfPaths) == OtherSpellings.None)
        {
            return noticed;
        }

        foreach (var name in _paths)
        {
            noticed |= request.Find(name) is { } path ? _ofPatterns | OfText(path) : OtherSpellings.None;
        }

        return noticed & request.Spellings;
    }

    /// <summary>Returns the differences that set a text apart from one in lower case, without parameters and a last slash.</summary>
    public static OtherSpellings OfText(string text)
    {
        var found = OtherSpellings.None;
        foreach (var c in text)
        {
            found |= c switch
            {
                ';' => OtherSpellings.Parameters,
                (>= 'A' and <= 'Z') or > '\x7f' => OtherSpellings.PathCase,
                _ => OtherSpellings.None,
            };
        }

        return text.EndsWith('/') ? found | OtherSpellings.LastSlash : found;
    }

    private bool HasTestedAlias(in Attributes request)
    {
        foreach (var (name, alias) in request.Aliases)
        {
            var isTested = _attributes.Contains(name) && !Spelling.IsRoute(name);
            if (isTested && Spelling.OfValue(name, alias, request.Ignores) != request.Find(name))
            {
                return true;
            }
        }

        return false;
    }
}
