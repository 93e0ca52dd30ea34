using Microsoft.AspNetCore.Http;

namespace Throttle.Server.Http;

/// <summary>
/// Writes problem responses as <c>application/problem+json</c>, whatever the request accepts. It also adds a description if the framework
/// answers with only a status.
/// </summary>
internal sealed class ProblemWriter : IProblemDetailsWriter
{
    /// <inheritdoc/>
    public bool CanWrite(ProblemDetailsContext context) => context.ProblemDetails is ApiProblem or { Detail: null, Extensions.Count: 0 };

    /// <inheritdoc/>
    public ValueTask WriteAsync(ProblemDetailsContext context) =>
        new(ProblemJson.WriteAsync(context.HttpContext, context.ProblemDetails as ApiProblem ?? OfStatus(context.HttpContext)));

    private static ApiProblem OfStatus(HttpContext context)
    {
        var path = ApiProblem.Shorten(KeyInUrl.HideInPath(context.Request.Path));
        var allowed = context.Response.Headers.Allow;
        return context.Response.StatusCode switch
        {
            404 when GrpcAnswer.IsCall(context.Request.ContentType) =>
                new ApiProblem(404, "no-such-method", $"There is no gRPC method '{path}'; the reflection service lists all methods."),
            404 => new ApiProblem(404, "no-such-path", $"There is no endpoint at '{path}'; /openapi/v1.json lists all endpoints."),
            405 => new ApiProblem(405, "method-not-allowed", $"'{path}' does not support {context.Request.Method}; use {allowed}.") { Allowed = allowed },
            var status => new ApiProblem(status, "http-error", "The server cannot answer the request."),
        };
    }
}
