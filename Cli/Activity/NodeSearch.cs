namespace Throttle.Cli.Activity;

/// <summary>A node's answer to <c>GET /v1/search</c>, as far as it is shown.</summary>
internal sealed record NodeSearch(bool Known, IReadOnlyList<NodeSearch.FoundKey> Keys, IReadOnlyList<string> Incomplete)
{
    internal sealed record FoundKey(string Rule, string Key, Counts? Recent = null, object? Bucket = null);

    internal sealed record Counts(long Refused);
}
