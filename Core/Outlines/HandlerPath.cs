namespace Throttle.Core.Outlines;

/// <summary>One of the paths that lead to a handler.</summary>
/// <param name="Endpoint">The name of its endpoint, for messages.</param>
/// <param name="Pattern">The path as the pattern of a rule.</param>
/// <param name="Example">A path of that pattern.</param>
/// <param name="Values">The number of its parameters that may have any value.</param>
/// <param name="Methods">The HTTP methods of its endpoint; empty for all.</param>
/// <param name="ReadsQuery">Whether the handler also takes the values of these parameters from the query.</param>
/// <param name="Routes">The values of the attribute <c>route</c> by which a rule finds its endpoint. The first one is its own.</param>
internal sealed record HandlerPath(
    string Endpoint,
    string Pattern,
    string Example,
    long Values,
    IReadOnlyList<string> Methods,
    bool ReadsQuery,
    IReadOnlyList<string> Routes)
{
    /// <summary>The names of the parameters whose values the handler takes from a form, if the request has one.</summary>
    public IReadOnlyList<string> FormValues { get; init; } = [];
}
