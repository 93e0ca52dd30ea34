using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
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
    public static QueriedValue? Of(RouteEndpoint endpoint)
    {
        var segments = endpoint.RoutePattern.PathSegments;
        if (segments is not [.., { Parts: [RoutePatternParameterPart { IsOptional: true } last] }])
        {
            return null;
        }

        var choosesHandler = last.Name.Equals("handler", StringComparison.OrdinalIgnoreCase)
            && endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not null;
        if (!choosesHandler && !HandlerParameters.MayQuery(endpoint, last.Name))
        {
            return null;
        }

        return new(last.Name, segments.Count - 1, RouteValueForms.Of(last, HandlerParameters.TypeOf(endpoint, last.Name)));
    }

    /// <summary>Returns the path that has the value of the query; null if the path has its own, or could not spell it.</summary>
    public PathString? AddTo(PathString path, HttpRequest request)
    {
        if (!request.QueryString.HasValue || request.Query[name] is not [{ Length: > 0 } written, ..])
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
