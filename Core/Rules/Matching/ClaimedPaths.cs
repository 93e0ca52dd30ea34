namespace Throttle.Core.Rules.Matching;

/// <summary>Reads a request that has a <see cref="OtherSpellings.ClaimedBase"/>.</summary>
/// <remarks>
/// A client may choose that base, but not the path behind it. So the base alone has earned a privilege if any other path behind it would
/// get the same one.
/// </remarks>
internal static class ClaimedPaths
{
    public static bool HasClaimedBase(this in Attributes request) =>
        request.Spellings.HasFlag(OtherSpellings.ClaimedBase) && !request.Aliases.IsEmpty;

    /// <summary>Whether the base is the whole value of an attribute.</summary>
    public static bool IsOnlyClaimedBase(this in Attributes request, string name) =>
        request.HasClaimedBase() && request.Aliases[^1] == (name, "/");

    /// <summary>Returns the request with the path that its client has sent.</summary>
    public static Attributes WithoutClaimedBase(this in Attributes request) =>
        WithPath(request, request.Aliases[^1].Value).WithSpellings(request.Spellings & ~OtherSpellings.ClaimedBase, request.Aliases);

    /// <summary>Returns a request without aliases for the same base, and for a path behind it that no pattern names.</summary>
    public static Attributes WithOtherEnd(this in Attributes request)
    {
        var (name, sent) = request.Aliases[^1];
        var count = SegmentsOf(sent).Length;
        var segments = SegmentsOf(request.Find(name) ?? "").SkipLast(count).Concat(Enumerable.Repeat("~", count));
        return WithPath(request, $"/{string.Join('/', segments)}");
    }

    private static string[] SegmentsOf(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);

    private static Attributes WithPath(in Attributes request, string path)
    {
        var name = request.Aliases[^1].Name;
        var values = request.Select(item => item.Name == name ? (name, path) : item).ToArray();
        return request.WithValues(values).Ignoring(request.Ignores);
    }
}
