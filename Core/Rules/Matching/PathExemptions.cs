namespace Throttle.Core.Rules.Matching;

/// <summary>The conditions on paths that free a request from a rule. A <see cref="OtherSpellings.ClaimedBase"/> alone meets none.</summary>
internal sealed class PathExemptions(IEnumerable<CompiledRule> rules)
{
    private readonly CompiledCondition[] _conditions =
        [.. rules.SelectMany(rule => rule.Exemptions).Where(condition => Spelling.IsPath(condition.Attribute))];

    /// <summary>Returns the request without its claimed base, if an arbitrary path behind that base is exempt; otherwise null.</summary>
    public Attributes? FindUnclaimed(in Attributes request)
    {
        if (_conditions.Length == 0 || request.Aliases is not [.., var (name, sent)] || request.Find(name) is not { } path)
        {
            return null;
        }

        var other = WithOtherEnd(path, SegmentsOf(sent).Length);
        if (!Array.Exists(_conditions, condition => condition.Attribute == name && condition.IsMatch(other)))
        {
            return null;
        }

        var values = request.Select(item => item.Name == name ? (name, sent) : item).ToArray();
        var spellings = request.Spellings & ~OtherSpellings.ClaimedBase;
        return request.WithValues(values).Ignoring(request.Ignores).WithSpellings(spellings, request.Aliases);
    }

    private static string[] SegmentsOf(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Replaces the last segments of a path with a text that no pattern names.</summary>
    private static string WithOtherEnd(string path, int count)
    {
        var segments = SegmentsOf(path).SkipLast(count).Concat(Enumerable.Repeat("~", count));
        return $"/{string.Join('/', segments)}";
    }
}
