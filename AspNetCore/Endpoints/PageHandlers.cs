using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Mvc.RazorPages.Infrastructure;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The handlers of a Razor page whose route ends in <c>{handler?}</c>.</summary>
internal sealed class PageHandlers(CompiledPageActionDescriptor page)
{
    private const string Parameter = "handler";
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    /// <summary>The HTTP methods for which the page has a handler with a name.</summary>
    public IReadOnlyList<string> NamedMethods { get; } =
        [.. page.HandlerMethods.Where(handler => handler.Name is not null).Select(MethodOf).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns those of an endpoint whose route ends in an optional parameter; null if it is no such page.</summary>
    public static PageHandlers? Of(RouteEndpoint endpoint, RoutePatternParameterPart last) =>
        last.Name.Equals(Parameter, AnyCase) && endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>() is { } page
            ? new(page)
            : null;

    /// <summary>Returns the handler that any page runs for a request: the named one, or else its default.</summary>
    public static HandlerMethodDescriptor? FindRunning(CompiledPageActionDescriptor page, HttpRequest request)
    {
        var name = request.RouteValues[Parameter] as string ?? request.Query[Parameter].FirstOrDefault();
        var serving = page.HandlerMethods.Where(handler => Serves(handler.HttpMethod, request.Method)).ToList();
        return serving.Find(handler => string.Equals(handler.Name, name, AnyCase)) ?? serving.Find(handler => handler.Name is null);
    }

    /// <summary>Whether the path names a handler that the page lacks for this method. The page then runs its default handler.</summary>
    public bool LackThatOf(HttpRequest request) => request.RouteValues[Parameter] is string name
        && !page.HandlerMethods.Any(handler => name.Equals(handler.Name, AnyCase) && Serves(handler.HttpMethod, request.Method));

    private static string MethodOf(HandlerMethodDescriptor handler) => handler.HttpMethod.ToUpperInvariant();

    private static bool Serves(string ofHandler, string method) =>
        ofHandler.Equals(method, AnyCase) || (HttpMethods.IsHead(method) && HttpMethods.IsGet(ofHandler));
}
