using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The optional value at the end of a route, if an action or a page also takes it from the query.</summary>
/// <param name="name">The name of its parameter.</param>
/// <param name="place">The number of segments before it.</param>
/// <param name="normalize">Gives it one spelling; null if each text is another value.</param>
internal sealed class QueriedValue(string name, int place, Func<string, string>? normalize)
{
    private const int MostLength = 1_000;

    /// <summary>Returns that of an endpoint; null if it has none.</summary>
    /// <param name="endpoint">The endpoint.</param>
    /// <param name="choosesHandler">Whether the value is the name of a page's handler.</param>
    public static QueriedValue? Of(RouteEndpoint endpoint, bool choosesHandler)
    {
        var segments = endpoint.RoutePattern.PathSegments;
        if (segments is not [.., { Parts: [RoutePatternParameterPart { IsOptional: true } last] }])
        {
            return null;
        }

        if (!choosesHandler && !HandlerParameters.MayQuery(endpoint, last.Name))
        {
            return null;
        }

        return new(last.Name, segments.Count - 1, RouteValueForms.Of(last, HandlerParameters.TypeOf(endpoint, last.Name)));
    }

    /// <summary>Returns the path that has the value of the query; null if the path has its own, or could not spell it.</summary>
    public PathString? AddTo(PathString path, HttpRequest request)
    {
        var lacksValue = request.QueryString.HasValue && request.RouteValues[name] is null;
        if (!lacksValue || request.Query[name] is not [{ Length: > 0 } written, ..])
        {
            return null;
        }

        var start = (path.Value ?? "").TrimEnd('/');
        var value = normalize?.Invoke(written) ?? written;
        var isSegment = value is not ("." or "..") && value.Length <= MostLength && !value.Contains('/', StringComparison.Ordinal);
        if (!isSegment || start.AsSpan().Count('/') != place)
        {
            return null;
        }

        return new PathString($"{start}/{value}");
    }
}
