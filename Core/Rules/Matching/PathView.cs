using Throttle.Core.Rules.Patterns;

namespace Throttle.Core.Rules.Matching;

/// <summary>Finds the spelling of a request's path that a rule counts, and the parameters in it.</summary>
/// <remarks>
/// A path stays as it is written, so that stored buckets and overrides keep their keys. It changes only to match a pattern, or if it also
/// matches without its <c>;parameters</c>.
/// </remarks>
/// <param name="attribute">The name of the path.</param>
/// <param name="patterns">The rule's patterns for it.</param>
internal sealed class PathView(string attribute, IEnumerable<string> patterns)
{
    private readonly PathTemplate[] _templates = [.. patterns.Select(pattern => new PathTemplate(pattern))];

    public string Attribute => attribute;

    /// <summary>Returns the path; null if the request has none.</summary>
    /// <param name="request">The request.</param>
    /// <param name="parameters">Receives the parameters of the first pattern that matches.</param>
    public string? Read(in Attributes request, List<(string Name, string Value)> parameters)
    {
        var bare = request.WithoutPathParameters();
        var path = bare is null ? null : ReadFirstMatch(bare.Value, parameters);
        path ??= ReadFirstMatch(request, parameters) ?? FirstOf(request);
        return path is null ? null : Spelling.OfValue(attribute, path, request.Ignores);
    }

    private static string WithOtherEnd(string path) => path.EndsWith('/') ? path[..^1] : $"{path}/";

    private string? FirstOf(in Attributes request)
    {
        foreach (var (name, alias) in request.Aliases)
        {
            if (name == attribute)
            {
                return alias;
            }
        }

        return request.Find(attribute);
    }

    private string? ReadFirstMatch(in Attributes request, List<(string Name, string Value)> parameters)
    {
        foreach (var (name, alias) in request.Aliases)
        {
            if (name == attribute && ReadLoosely(alias, request, parameters) is { } read)
            {
                return read;
            }
        }

        return request.Find(attribute) is { } path ? ReadLoosely(path, request, parameters) : null;
    }

    private string? ReadLoosely(string path, in Attributes request, List<(string Name, string Value)> parameters)
    {
        var anyCase = request.Spellings.HasFlag(OtherSpellings.PathCase) || request.Ignores.HasFlag(IgnoredSpelling.PathCase);
        var anyEnd = request.Spellings.HasFlag(OtherSpellings.LastSlash) || request.Ignores.HasFlag(IgnoredSpelling.LastSlash);
        var read = ReadInAnyCase(path, anyCase, parameters);
        return read is null && anyEnd && path.Length > 1 ? ReadInAnyCase(WithOtherEnd(path), anyCase, parameters) : read;
    }

    private string? ReadInAnyCase(string path, bool anyCase, List<(string Name, string Value)> parameters)
    {
        var read = Read(path, StringComparison.Ordinal, parameters);
        return read is null && anyCase ? Read(path, StringComparison.OrdinalIgnoreCase, parameters) : read;
    }

    private string? Read(string path, StringComparison comparison, List<(string Name, string Value)> parameters)
    {
        foreach (var template in _templates)
        {
            if (template.Read(path, comparison, parameters) is { } read)
            {
                return read;
            }
        }

        return null;
    }
}
