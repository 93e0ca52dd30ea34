using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The optional value at the end of a route, if an action or a page also takes it from the query.</summary>
/// <param name="name">The name of its parameter.</param>
/// <param name="place">The number of segments before it.</param>
/// <param name="typed">Gives it one spelling; null if each text is another value.</param>
internal sealed class QueriedValue(string name, int place, TypedValue? typed)
{
    // With its escapes, a longer value could exceed the length of an alias.
    private const int MostLength = 1_000;

    /// <summary>Returns that of an endpoint; null if it has none.</summary>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="last">The optional parameter at the end of its route.</param>
    /// <param name="choosesHandler">Whether the value is the name of a page's handler.</param>
    public static QueriedValue? Of(RouteEndpoint endpoint, RoutePatternParameterPart last, bool choosesHandler) =>
        choosesHandler || HandlerParameters.MayQuery(endpoint, last.Name)
            ? new(last.Name, endpoint.RoutePattern.PathSegments.Count - 1, TypedValue.Of(endpoint, last))
            : null;

    /// <summary>Returns the path that has the value of the query; null if the path has its own.</summary>
    public PathString? AddTo(PathString path, HttpRequest request)
    {
        var lacksValue = request.QueryString.HasValue && request.RouteValues[name] is null;
        if (!lacksValue || request.Query[name] is not [{ Length: > 0 } written, ..])
        {
            return null;
        }

        var start = (path.Value ?? "").TrimEnd('/');
        if (start.AsSpan().Count('/') != place)
        {
            return null;
        }

        return new PathString($"{start}/{SegmentOf(written, request)}");
    }

    private string SegmentOf(string written, HttpRequest request)
    {
        var value = typed?.Normalize(written, request) ?? written;
        value = value[..Math.Min(value.Length, MostLength)];
        return value is "." or ".."
            ? value.Replace(".", "%2E", StringComparison.Ordinal)
            : value.Replace("/", "%2F", StringComparison.Ordinal);
    }
}
