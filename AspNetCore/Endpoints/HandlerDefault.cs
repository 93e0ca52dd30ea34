using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The value that a handler gets if a request gives it none. Each handler of a page may have its own.</summary>
/// <param name="page">The page; null if the endpoint has one handler.</param>
/// <param name="defaults">The default of each parameter with its method, and that of a page's property with null.</param>
internal sealed class HandlerDefault(CompiledPageActionDescriptor? page, List<(MemberInfo? Method, string? Text)> defaults)
{
    /// <summary>Returns that of a route value; null if it is null for every handler.</summary>
    public static HandlerDefault? Of(Endpoint endpoint, string name)
    {
        var bound = HandlerParameters.AllOf(endpoint, name).Where(value => value.MayReadRoute);
        var defaults = bound.Select(value => (MethodOf(value), Text: value.FindDefault())).ToList();
        var hasText = defaults.Exists(one => !string.IsNullOrEmpty(one.Text));
        return hasText ? new(endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>(), defaults) : null;
    }

    /// <summary>Returns it as a text; null if the request's handler gets null.</summary>
    public string? FindFor(HttpRequest request)
    {
        if (page is null || defaults.Count == 1)
        {
            return defaults[0].Text;
        }

        var running = PageHandlers.FindRunning(page, request)?.MethodInfo;
        var place = defaults.FindIndex(one => one.Method == running);
        return defaults[Math.Max(place, 0)].Text;
    }

    private static MemberInfo? MethodOf(BoundValue value) => ((value.Owner ?? value).Member as ParameterInfo)?.Member;
}
