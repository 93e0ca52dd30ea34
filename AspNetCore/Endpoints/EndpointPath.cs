using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>One of the paths of an endpoint. It has several if its route ends in optional parameters or defaults.</summary>
/// <param name="Endpoint">The endpoint.</param>
/// <param name="Pattern">The path as the pattern of a rule.</param>
/// <param name="Example">A path of that pattern.</param>
/// <param name="Values">The number of its parameters that may have any value.</param>
internal sealed record EndpointPath(RouteEndpoint Endpoint, string Pattern, string Example, int Values)
{
    /// <summary>
    /// Returns the paths of an endpoint, the longest first. A parameter that its action does not use makes no path of its own.
    /// </summary>
    public static IEnumerable<EndpointPath> Of(RouteEndpoint endpoint)
    {
        var form = EndpointForm.Of(endpoint)!;
        var segments = endpoint.RoutePattern.PathSegments.SkipLast(form.UnusedParameter is null ? 0 : 1).ToList();
        yield return Of(endpoint, form, segments);
        while (segments is [.., { Parts: [RoutePatternParameterPart last] }] && MayBeMissing(last, form))
        {
            segments.RemoveAt(segments.Count - 1);
            yield return Of(endpoint, form, segments);
        }
    }

    private static bool MayBeMissing(RoutePatternParameterPart parameter, EndpointForm form) =>
        form.FixedValueOf(parameter.Name) is { } value
            ? value.Equals(parameter.Default as string, StringComparison.OrdinalIgnoreCase)
            : !parameter.IsCatchAll && (parameter.IsOptional || parameter.Default is not null);

    private static EndpointPath Of(RouteEndpoint endpoint, EndpointForm form, List<RoutePatternPathSegment> segments)
    {
        var parameters = segments.SelectMany(segment => segment.Parts).OfType<RoutePatternParameterPart>();
        var free = parameters.Count(parameter => form.FixedValueOf(parameter.Name) is null);
        return new(endpoint, Write(parameter => parameter.IsCatchAll ? "**" : $"{{{parameter.Name}}}"), Write(_ => "~"), free);

        string Write(Func<RoutePatternParameterPart, string> ofValue) =>
            "/" + string.Join('/', segments.Select(segment => string.Concat(segment.Parts.Select(part => TextOf(part, ofValue)))));

        string TextOf(RoutePatternPart part, Func<RoutePatternParameterPart, string> ofValue) => part switch
        {
            RoutePatternParameterPart parameter => form.FixedValueOf(parameter.Name) ?? ofValue(parameter),
            RoutePatternLiteralPart literal => literal.Content,
            _ => ((RoutePatternSeparatorPart)part).Content,
        };
    }
}
