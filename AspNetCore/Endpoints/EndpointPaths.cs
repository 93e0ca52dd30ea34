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
        var hasUnusedEnd = form.UnusedParameter is not null || form.Handlers is { NamedMethods.Count: 0 };
        var segments = endpoint.RoutePattern.PathSegments.SkipLast(hasUnusedEnd ? 1 : 0).ToList();
        var longest = Of(endpoint, form, segments);
        yield return form.Handlers is { NamedMethods: [_, ..] methods } ? longest with { Methods = methods } : longest;
        while (segments is [.., { Parts: [RoutePatternParameterPart last] }] && MayBeMissing(last, form))
        {
            segments.RemoveAt(segments.Count - 1);
            var shorter = Of(endpoint, form, segments);

            // The handler then has a value that no alias shows, so a rule for that value must name this path, too.
            yield return HasUnknownDefault(endpoint, last) ? shorter with { Values = shorter.Values + 1 } : shorter;
        }
    }

    private static bool HasUnknownDefault(RouteEndpoint endpoint, RoutePatternParameterPart parameter) =>
        parameter.IsOptional
        && HandlerParameters.AllOf(endpoint, parameter.Name).FirstOrDefault() is { MayReadRoute: true, HasUnknownDefault: true };

    private static bool MayBeMissing(RoutePatternParameterPart parameter, EndpointForm form) =>
        form.FixedValueOf(parameter.Name) is { } value
            ? value.Equals(parameter.Default as string, StringComparison.OrdinalIgnoreCase)
            : !parameter.IsCatchAll && (parameter.IsOptional || parameter.Default is not null);

    private static HandlerPath Of(RouteEndpoint endpoint, EndpointForm form, List<RoutePatternPathSegment> segments)
    {
        var parameters = segments.SelectMany(segment => segment.Parts).OfType<RoutePatternParameterPart>();
        var isConventional = endpoint.Metadata.GetMetadata<ControllerActionDescriptor>() is { AttributeRouteInfo: null };
        var free = parameters.Where(IsValueOfHandler).ToList();
        var pattern = Write(parameter => parameter.IsCatchAll ? "**" : $"{{{parameter.Name}}}");
        var example = Write(_ => "~");
        var methods = endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? [];
        var unsourced = free.Select(parameter => parameter.Name).Where(name => HandlerParameters.MayQuery(endpoint, name)).ToList();
        var readsQuery = unsourced.Count == free.Count;
        string[] routes = form.Route is null ? [] : [.. new[] { form.Route, form.Pattern! }.Distinct(StringComparer.Ordinal)];
        return new(endpoint.DisplayName ?? "", pattern, example, free.Count, methods, readsQuery, routes) { FormValues = unsourced };

        // A version does not count, because a route without it can serve the same version. Nor does a parameter that the action ignores.
        bool IsValueOfHandler(RoutePatternParameterPart parameter) => form.FixedValueOf(parameter.Name) is null
            && !ApiVersions.IsIn(parameter)
            && (!isConventional || HandlerParameters.ReadsRoute(endpoint, parameter.Name));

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
