using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace Throttle.AspNetCore.Endpoints;

/// <summary>The value that a handler gets if a request gives it none. Each handler of a page may have its own.</summary>
/// <param name="page">The page; null if the endpoint has one handler.</param>
/// <param name="bound">The parameters and properties that take the value.</param>
internal sealed class HandlerDefault(CompiledPageActionDescriptor? page, List<BoundValue> bound)
{
    private readonly ConcurrentDictionary<int, string?> _texts = [];

    /// <summary>Returns that of a route value; null if it is null for every handler.</summary>
    public static HandlerDefault? Of(Endpoint endpoint, string name)
    {
        var bound = HandlerParameters.AllOf(endpoint, name).Where(value => value.MayReadRoute).ToList();
        var page = endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>();
        return bound.Exists(value => value.MayHaveDefault) ? new(page, bound) : null;
    }

    /// <summary>Returns it as a text; null if the request's handler gets null.</summary>
    public string? FindFor(HttpRequest request) => _texts.GetOrAdd(
        PlaceFor(request),
        static (place, asked) => asked.Bound[place].FindDefault(asked.Context.RequestServices),
        (Bound: bound, Context: request.HttpContext));

    private static MemberInfo? MethodOf(BoundValue value) => ((value.Owner ?? value).Member as ParameterInfo)?.Member;

    private int PlaceFor(HttpRequest request)
    {
        if (page is null || bound.Count == 1)
        {
            return 0;
        }

        var running = PageHandlers.FindRunning(page, request)?.MethodInfo;
        return Math.Max(0, bound.FindIndex(value => MethodOf(value) == running));
    }
}
