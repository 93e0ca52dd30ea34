using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>
/// Takes the client's <c>Content-Type</c> out of a proxy's request, before any middleware can answer. With the type of a gRPC call, a
/// refusal or an error would have the status 200, and the proxy would let the client pass.
/// </summary>
internal sealed class ForwardedContentType : IStartupFilter
{
    private static readonly object Key = new();

    /// <summary>Returns the type that was taken out; null if the request still has its own.</summary>
    public static string? Of(HttpContext context) => context.Items[Key] as string;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(PassAsync));

    private static Task PassAsync(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;

        // An application may map the endpoint under a prefix.
        if (GrpcAnswer.IsCall(request.ContentType)
            && request.Path.Value.AsSpan().TrimEnd('/').EndsWith(ForwardAuthEndpoint.Path, StringComparison.OrdinalIgnoreCase))
        {
            context.Items[Key] = request.ContentType;
            request.ContentType = null;
        }

        return next(context);
    }
}
