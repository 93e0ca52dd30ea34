using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The optional value at the end of a route, if the handler gets one without it: from the query, or as its default.</summary>
/// <param name="name">The name of its parameter.</param>
/// <param name="place">The number of segments before it.</param>
/// <param name="typed">Gives it one spelling; null if each text is another value.</param>
/// <param name="readsQuery">Whether the handler looks for it in the form and in the query.</param>
/// <param name="ofHandler">The handler's default; null for none.</param>
internal sealed class MissingValue(string name, int place, TypedValue? typed, bool readsQuery, HandlerDefault? ofHandler)
{
    // With its escapes, a longer value could exceed the length of an alias.
    private const int MostLength = 1_000;

    /// <summary>Returns that of an endpoint; null if it has none.</summary>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="last">The optional parameter at the end of its route.</param>
    /// <param name="choosesHandler">Whether the value is the name of a page's handler.</param>
    public static MissingValue? Of(RouteEndpoint endpoint, RoutePatternParameterPart last, bool choosesHandler)
    {
        var readsQuery = choosesHandler || HandlerParameters.MayQuery(endpoint, last.Name);
        var ofHandler = HandlerDefault.Of(endpoint, last.Name);
        if (!readsQuery && ofHandler is null)
        {
            return null;
        }

        return new(last.Name, endpoint.RoutePattern.PathSegments.Count - 1, TypedValue.Of(endpoint, last), readsQuery, ofHandler);
    }

    /// <summary>Returns the path with the value that the handler gets; null if the path has its own.</summary>
    public PathString? AddTo(PathString path, HttpRequest request)
    {
        if (request.RouteValues[name] is not null || FindText(request) is not { } written)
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

    private string? FindText(HttpRequest request)
    {
        if (readsQuery && request.QueryString.HasValue && request.Query[name] is [{ Length: > 0 } queried, ..])
        {
            return queried;
        }

        // The form may have any value, and is not read before the limit.
        return readsQuery && request.HasFormContentType ? null : ofHandler?.FindFor(request);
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
