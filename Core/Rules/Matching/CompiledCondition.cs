using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>A condition with its patterns compiled.</summary>
internal readonly struct CompiledCondition
{
    private readonly bool _isAddress;

    public CompiledCondition(Condition source)
    {
        Source = source;
        var isAddress = _isAddress = AddressText.IsAddressAttribute(source.Attribute);
        var isPath = Spelling.IsPath(source.Attribute);
        Patterns = [.. source.Patterns.Distinct(StringComparer.Ordinal).Select(pattern => Pattern.Parse(pattern, isAddress, isPath))];
    }

    public Condition Source { get; }

    public string Attribute => Source.Attribute;

    public Pattern[] Patterns { get; }

    /// <summary>Whether the value matches one of the patterns.</summary>
    public bool IsMatch(string value)
    {
        value = _isAddress ? AddressText.Canonicalize(value) : value;
        foreach (var pattern in Patterns)
        {
            if (pattern.IsMatch(value))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a request is excluded by a condition of the kind not or absent.</summary>
    public bool Excludes(in Attributes attributes) =>
        attributes.Find(Attribute) is { } value && (Source.Kind == ConditionKind.Absent || IsMatch(value));
}
