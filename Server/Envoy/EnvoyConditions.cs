using Throttle.Core;
using Throttle.Core.Fields;
using Throttle.Core.Rules;
using Throttle.Core.Rules.Patterns;

namespace Throttle.Server.Envoy;

/// <summary>The conditions under which a rule applies to those descriptors for which Envoy picks one limit.</summary>
internal sealed class EnvoyConditions
{
    /// <param name="domain">The domain.</param>
    /// <param name="top">The descriptors of the domain.</param>
    /// <param name="shapes">The different lists of attribute names that descriptors of the domain have, the shortest first.</param>
    /// <param name="path">The path to the limit.</param>
    public EnvoyConditions(string domain, EnvoyNodes top, IReadOnlyList<List<string>> shapes, EnvoyNode[] path)
    {
        var names = EnvoyDescriptor.NamesOf(path.Select(node => node.Key));
        Match.Add(new(names[^1], Condition.Exactly(domain)));
        for (var i = 0; i < path.Length; i++)
        {
            AddEntry(names[i], path[i], i == 0 ? top : path[i - 1].Children);
        }

        var absent = new HashSet<string>(StringComparer.Ordinal);
        foreach (var shape in shapes.Where(shape => names.TrueForAll(shape.Contains) && !shape.SequenceEqual(names, StringComparer.Ordinal) && !absent.Overlaps(shape)))
        {
            if (shape.Find(name => !names.Contains(name) && !name.Contains('*', StringComparison.Ordinal) && AttributeName.FaultOf(name) is null) is { } more)
            {
                absent.Add(more);
                Exclude(Condition.Present(more), Condition.Absent(more));
            }
            else
            {
                Differences.Add($"it also applies to descriptors with the keys {string.Join(", ", shape.SkipLast(1))}, which rules cannot tell from its own");
            }
        }
    }

    public List<Condition> Match { get; } = [];

    public List<KeyPart> Key { get; } = [];

    /// <summary>The exceptions for which <see cref="Match"/> has no room. Each needs a rule with <c>instead-of</c>.</summary>
    public List<Condition> Exceptions { get; } = [];

    /// <summary>The ways in which the conditions differ from Envoy's choice.</summary>
    public List<string> Differences { get; } = [];

    /// <summary>Converts a value to a pattern. Its stars also match slashes, and must not be read as whole folders, which can be missing.</summary>
    private static string PatternOf(EnvoyNode node)
    {
        if (!node.IsWildcard)
        {
            return Condition.Exactly(node.Pattern);
        }

        // Several stars in a row match the same texts as one.
        var parts = node.Pattern.Replace("\\", "\\\\", StringComparison.Ordinal).Replace(",", "\\,", StringComparison.Ordinal).Replace("*/", "*\\/", StringComparison.Ordinal).Split('*');
        var pattern = string.Join(node.Pattern.Contains('/', StringComparison.Ordinal) ? "**" : "*", parts.Where((part, i) => part.Length > 0 || i == 0 || i == parts.Length - 1));
        pattern = PathParameter.Escape(pattern);
        return pattern[0] is '*' or '\\' || MistakenPattern.FaultOf(pattern) is null ? pattern : $"\\{pattern}";
    }

    private static bool HasPattern(string name, EnvoyNode node) =>
        !node.SpansKey && PatternOf(node) is { Length: <= RuleLimits.MaxPatternLength } pattern && Pattern.Check(pattern, AddressText.IsAddressAttribute(name)) is null;

    private void AddEntry(string name, EnvoyNode node, EnvoyNodes siblings)
    {
        if (node.Value.Length > 0)
        {
            Match.Add(new(name, PatternOf(node)));
        }

        if (node.Value.Length == 0 || (node.IsWildcard && !node.SharesThreshold))
        {
            Key.Add(KeyPart.ForAttribute(name));
        }

        var others = siblings.ExceptionsTo(node).ToArray();
        Differences.AddRange(others.Where(other => other.NamesSpelling || !HasPattern(name, other))
            .Select(other => $"no pattern selects exactly the requests of its exception '{other.Part}' ({other.Place})"));
        foreach (var patterns in others.Where(other => HasPattern(name, other)).Select(PatternOf).Chunk(RuleLimits.MaxPatterns))
        {
            Exclude(new(name, [.. patterns]), Condition.Not(name, [.. patterns]));
        }
    }

    /// <remarks>An attribute has one condition at most. One place stays free, because the rule of an exception adds its condition to these.</remarks>
    private void Exclude(Condition exception, Condition opposite)
    {
        if (Match.Count < RuleLimits.MaxConditions - 1 && !Match.Exists(condition => condition.Attribute == opposite.Attribute))
        {
            Match.Add(opposite);
        }
        else
        {
            Exceptions.Add(exception);
        }
    }
}
