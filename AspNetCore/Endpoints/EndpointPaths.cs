using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Throttle.Core.Outlines;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>Lists the paths of an endpoint. It has several if its route ends in optional parameters or defaults.</summary>
internal static class EndpointPaths
{
    /// <summary>
    /// Returns the paths of an endpoint, the longest first. A parameter that its action does not use makes no path of its own.
    /// </summary>
    public static IEnumerable<HandlerPath> Of(RouteEndpoint endpoint)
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

    private static HandlerPath Of(RouteEndpoint endpoint, EndpointForm form, List<RoutePatternPathSegment> segments)
    {
        var parameters = segments.SelectMany(segment => segment.Parts).OfType<RoutePatternParameterPart>();
        var free = parameters.Count(parameter => form.FixedValueOf(parameter.Name) is null);
        var pattern = Write(parameter => parameter.IsCatchAll ? "**" : $"{{{parameter.Name}}}");
        var example = Write(_ => "~");
        var methods = endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [];
        var readsQuery = endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { AttributeRouteInfo: null };
        string[] routes = form.Route is null ? [] : [form.Route, form.Pattern!];
        return new(endpoint.DisplayName ?? "", pattern, example, free, methods, readsQuery, [.. routes.Distinct(StringComparer.Ordinal)]);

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
