using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Throttle.Server.Http;

/// <summary>Ends requests whose client closed the connection before it had sent the whole request.</summary>
internal static class ClosedConnections
{
    /// <summary>Passes a request on, and ends it if the exception handler has found that its client is gone.</summary>
    public static async Task PassAsync(HttpContext context, RequestDelegate next)
    {
        await next(context).ConfigureAwait(false);
        if (context.Response is { StatusCode: StatusCodes.Status499ClientClosedRequest, HasStarted: false })
        {
            await EndAsync(context).ConfigureAwait(false);
        }
    }

    /// <summary>Ends a request whose client is gone. Its status is 499, which only the metrics show.</summary>
    public static async Task EndAsync(HttpContext context)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            if (HttpProtocol.IsHttp11(context.Request.Protocol))
            {
                // Without this field, the server looks for another request on the connection, cannot read it, and logs an error.
                context.Response.Headers.Connection = "close";
                await context.Response.StartAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }

        context.Abort();
    }

    /// <summary>Whether an exception means that the client closed the connection.</summary>
    public static bool IsClosed(HttpContext context, Exception e) =>
        e is ConnectionAbortedException or ConnectionResetException
        || (e is OperationCanceledException or IOException && context.RequestAborted.IsCancellationRequested);
}
