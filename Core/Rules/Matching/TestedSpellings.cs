using System.Collections.Frozen;
using System.Text;

namespace Throttle.Core.Rules.Matching;

/// <summary>Knows which differences in spelling the conditions of a set can notice. Most requests then need only one reading.</summary>
internal sealed class TestedSpellings
{
    private readonly FrozenSet<string> _attributes;
    private readonly string[] _paths;

    // The differences that matter even for a path in lower case without a last slash.
    private readonly OtherSpellings _ofPatterns;

    // The paths that match a pattern only with a last slash, such as /api for /api/**.
    private readonly FrozenSet<string> _folders;

    public TestedSpellings(IEnumerable<Condition> all)
    {
        var conditions = all.Where(condition => condition.Patterns.Count > 0).ToList();
        _attributes = conditions.Select(condition => condition.Attribute).ToFrozenSet(StringComparer.Ordinal);
        _paths = [.. _attributes.Where(Spelling.IsPath)];
        var folders = new List<string>();
        var ofPaths = conditions.Where(condition => Spelling.IsPath(condition.Attribute));
        foreach (var pattern in ofPaths.SelectMany(condition => condition.Patterns))
        {
            var text = pattern.TrimEnd('*');
            if (text.EndsWith('/') && !text.AsSpan().ContainsAny('*', '{', '\\'))
            {
                text = text[..^1];
                folders.Add(Spelling.Fold(text));
            }

            _ofPatterns |= OfText(text);
        }

        var parameters = RuleView.ParametersOf(conditions).ToHashSet(StringComparer.Ordinal);
        var ofParameters = conditions.Where(condition => parameters.Contains(condition.Attribute));
        foreach (var pattern in ofParameters.SelectMany(condition => condition.Patterns))
        {
            _ofPatterns |= OfText(pattern) & OtherSpellings.PathCase;
        }

        _folders = folders.ToFrozenSet(StringComparer.Ordinal);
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

        if (noticed == OtherSpellings.Aliases)
        {
            // An alias may be one of the folders.
            noticed |= OtherSpellings.LastSlash;
        }

        foreach (var name in _paths)
        {
            noticed |= request.Find(name) is { } path ? OfPath(path) : OtherSpellings.None;
        }

        return noticed & request.Spellings;
    }

    /// <summary>Returns the differences that set a text apart from one in lower case, without parameters and a last slash.</summary>
    public static OtherSpellings OfText(string text)
    {
        var found = text.Contains(';', StringComparison.Ordinal) ? OtherSpellings.Parameters : OtherSpellings.None;
        if (text.AsSpan().ContainsAnyInRange('A', 'Z') || !Ascii.IsValid(text))
        {
            found |= OtherSpellings.PathCase;
        }

        return text.EndsWith('/') ? found | OtherSpellings.LastSlash : found;
    }

    private OtherSpellings OfPath(string path)
    {
        var own = OfText(path);
        var mayBeFolder = own != OtherSpellings.None || _folders.Contains(path);
        return _ofPatterns | own | (mayBeFolder && _folders.Count > 0 ? OtherSpellings.LastSlash : OtherSpellings.None);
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
