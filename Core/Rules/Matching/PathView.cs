using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>Finds the spelling of a request's path that a rule counts, and the parameters in it.</summary>
/// <remarks>
/// The path loses its <c>;parameters</c> and its last slash, unless a pattern needs them. Only a pattern's own text changes its case.
/// </remarks>
/// <param name="attribute">The name of the path.</param>
/// <param name="patterns">The rule's patterns for it.</param>
internal sealed class PathView(string attribute, IEnumerable<string> patterns)
{
    private readonly PathTemplate[] _templates = [.. patterns.Select(pattern => new PathTemplate(pattern))];
    private readonly int _mostParameters = patterns.Max(pattern => (int?)new PathTemplate(pattern).Parameters.Count()) ?? 0;

    public string Attribute => attribute;

    private TestedSpellings Tested => field ??= new([new Condition(attribute, [.. patterns])]);

    /// <summary>Has the paths that name plans as its patterns, so that their other spellings get the same plan; null for none.</summary>
    public PathView? OfPlans { get; init; }

    /// <summary>Whether the rule may count another path than that of a request without aliases. It is false for most.</summary>
    public bool MayRespell(in Attributes request)
    {
        if (request.Spellings == OtherSpellings.None || request.Find(attribute) is not { } path)
        {
            return false;
        }

        return OfPlans is not null || TestedSpellings.OfText(path) != OtherSpellings.None || Tested.Of(request) != OtherSpellings.None;
    }

    /// <summary>Returns the path; null if the request has none.</summary>
    /// <param name="request">The request.</param>
    /// <param name="parameters">Receives the parameters of the first pattern that matches.</param>
    public string? Read(in Attributes request, List<(string Name, string Value)> parameters)
    {
        var bare = request.WithoutPathParameters();
        var path = bare is null ? null : ReadFirstMatch(bare.Value, parameters);
        path ??= ReadFirstMatch(request, parameters) ?? ReadUnmatched(bare ?? request);
        if (path is null)
        {
            return null;
        }

        path = OfPlans?.ReadLoosely(path, request, []) ?? path;
        return Spelling.OfValue(attribute, path, request.Ignores);
    }

    /// <summary>Whether two aliases differ only in case, and give a parameter both this value and another case of it.</summary>
    public bool HasInSeveralCases(in Attributes request, string parameter, string value)
    {
        var readings = new List<(string Alias, string? Value)>();
        foreach (var (name, alias) in request.Aliases)
        {
            var parameters = new List<(string Name, string Value)>();
            if (name == attribute && ReadLoosely(alias, request, parameters) is not null)
            {
                readings.Add((alias, parameters.Find(found => found.Name == parameter).Value));
            }
        }

        var paths = readings.GroupBy(reading => reading.Alias, reading => reading.Value, StringComparer.OrdinalIgnoreCase);
        return paths.Any(values => values.Contains(value) && values.Any(other => other != value));
    }

    private static string WithoutLastSlash(string path) => path is [_, .., '/'] ? path[..^1] : path;

    private string? ReadUnmatched(in Attributes request)
    {
        var path = request.FindAlias(attribute) ?? request.Find(attribute);
        return path is not null && request.Spellings.HasFlag(OtherSpellings.LastSlash) ? WithoutLastSlash(path) : path;
    }

    private string? ReadFirstMatch(in Attributes request, List<(string Name, string Value)> parameters)
    {
        var enough = parameters.Count + _mostParameters;

        // The first parameter of a name counts. In /{tenant}/**, it must not be the base.
        if (request.Spellings.HasFlag(OtherSpellings.FixedBase) && request.Aliases is [_, var second, ..] && second.Name == attribute)
        {
            ReadLoosely(second.Value, request, parameters);
        }

        // A later alias may match a pattern with a parameter that the first match lacks.
        string? first = null;
        foreach (var (name, alias) in request.Aliases)
        {
            var read = name == attribute ? ReadLoosely(alias, request, parameters) : null;
            first ??= read;
            if (first is not null && parameters.Count >= enough)
            {
                break;
            }
        }

        return first ?? (request.Find(attribute) is { } path ? ReadLoosely(path, request, parameters) : null);
    }

    private string? ReadLoosely(string path, in Attributes request, List<(string Name, string Value)> parameters)
    {
        var anyCase = request.Spellings.HasFlag(OtherSpellings.PathCase) || request.Ignores.HasFlag(IgnoredSpelling.PathCase);
        var anyEnd = request.Spellings.HasFlag(OtherSpellings.LastSlash) || request.Ignores.HasFlag(IgnoredSpelling.LastSlash);
        var hasTwoEnds = anyEnd && path.Length > 1;
        path = hasTwoEnds ? WithoutLastSlash(path) : path;
        var read = Read(path, hasTwoEnds, StringComparison.Ordinal, parameters);
        return read is null && anyCase ? Read(path, hasTwoEnds, StringComparison.OrdinalIgnoreCase, parameters) : read;
    }

    private string? Read(string path, bool mayAddSlash, StringComparison comparison, List<(string Name, string Value)> parameters)
    {
        string? withSlash = null;
        foreach (var template in _templates)
        {
            var read = template.Read(path, comparison, parameters);
            if (read is null && mayAddSlash)
            {
                withSlash ??= $"{path}/";
                read = template.Read(withSlash, comparison, parameters);
            }

            if (read is not null)
            {
                return read;
            }
        }

        return null;
    }
}
