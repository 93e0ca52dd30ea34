using Microsoft.AspNetCore.Http;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// The result of <see cref="ThrottleMiddlewareOptions.AttributesAsync"/> for a request, which may ask rules more than once.
/// </summary>
internal sealed class AwaitedAttributes(Endpoint? endpoint, (string Name, string Value)[] all)
{
    private readonly Endpoint? _endpoint = endpoint;
    private readonly (string Name, string Value)[] _all = all;

    /// <summary>Returns them; null if they have not been awaited.</summary>
    public static (string Name, string Value)[]? Of(HttpContext context) => context.Features.Get<AwaitedAttributes>()?._all;

    /// <summary>Awaits them once for each endpoint: middleware that runs before routing knows none.</summary>
    public static async ValueTask LoadAsync(HttpContext context, ThrottleMiddlewareOptions options)
    {
        var isLoaded = context.Features.Get<AwaitedAttributes>() is { } known && known._endpoint == context.GetEndpoint();
        if (options.AttributesAsync is not null && !isLoaded)
        {
            context.Features.Set(new AwaitedAttributes(context.GetEndpoint(), await FindAsync(context, options).ConfigureAwait(false)));
        }
    }

    /// <summary>Returns those of a request that was denied. The application's code may fail, because it expects a user.</summary>
    public static async ValueTask<(string Name, string Value)[]> OfDeniedAsync(HttpContext context, ThrottleMiddlewareOptions options)
    {
        try
        {
            await LoadAsync(context, options).ConfigureAwait(false);
            return Of(context) ?? [];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return [];
        }
    }

    /// <summary>Awaits them, without keeping them.</summary>
    public static async ValueTask<(string Name, string Value)[]> FindAsync(HttpContext context, ThrottleMiddlewareOptions options)
    {
        var found = new List<(string Name, string Value)>();
        var all = options.AttributesAsync is { } find ? await find(context).ConfigureAwait(false) : null;
        RequestAttributes.AddOwn(found, options, all?.Select(one => (one.Name, one.Value!)));
        return [.. found];
    }
}
