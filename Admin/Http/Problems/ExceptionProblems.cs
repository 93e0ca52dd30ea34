using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Server.Http;

/// <summary>Turns exceptions into problem responses. The response to a bug reveals no details.</summary>
/// <param name="problems">Writes the responses; null to write them without the host's customizations.</param>
/// <param name="log">Receives bugs.</param>
internal sealed partial class ExceptionProblems(IProblemDetailsService? problems, ILogger<ExceptionProblems> log) : IExceptionHandler
{
    /// <inheritdoc/>
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (ClosedConnections.IsClosed(httpContext, exception))
        {
            await ClosedConnections.EndAsync(httpContext).ConfigureAwait(false);
            return true;
        }

        if (exception is BadHttpRequestException && HttpProtocol.IsHttp11(httpContext.Request.Protocol))
        {
            // After a partly read body, the connection cannot carry another request. The server would look for one and log an error.
            httpContext.Response.Headers.Connection = "close";
        }

        try
        {
            var problem = ProblemOf(httpContext.Request, exception);
            if (problems is not null)
            {
                return await problems.TryWriteAsync(new() { HttpContext = httpContext, ProblemDetails = problem }).ConfigureAwait(false);
            }

            await ProblemJson.WriteAsync(httpContext, problem).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (ClosedConnections.IsClosed(httpContext, e))
        {
            await ClosedConnections.EndAsync(httpContext).ConfigureAwait(false);
            return true;
        }
    }

    /// <summary>Returns the problem for an exception, and logs a bug.</summary>
    public ApiProblem ProblemOf(HttpRequest request, Exception e)
    {
        switch (e)
        {
            case ApiProblemException { Problem: { IsOfReusedId: true } reused } when request.Headers.ContainsKey(IdempotencyKey.Header):
                // The header's draft asks for this status. Programs that use the field id expect 400.
                return new(StatusCodes.Status422UnprocessableEntity, "id-reused", reused.Detail!) { Field = IdempotencyKey.Header };
            case ApiProblemException known:
                return known.Problem;
            case InvalidRulesException invalid:
                return new ApiProblem(
                    400, "invalid-rules", $"The rules have {invalid.Faults.Count} fault{(invalid.Faults.Count == 1 ? "" : "s")}; nothing has changed.")
                {
                    Faults = invalid.Faults,
                };
            case RuleVersionConflictException conflict:
                return RuleEndpoint.Conflict($"The edit was made on version {conflict.Expected}", conflict.Current);
            case FailureException failed:
                return Unavailable(request, failed.Failure);
            case BadHttpRequestException bad:
                return new ApiProblem(bad.StatusCode, "bad-request", bad.Message);
            default:
                var failure = Failure.WithNewId(FailureReason.Internal);
                LogUnhandled(log, request.Method, KeyInUrl.HideInPath(request.Path), failure.Id, e);
                return new ApiProblem(500, "internal-error", $"The server failed; your request is not the cause. The node's log describes this failure under the id {failure.Id}.")
                {
                    FailureId = failure.Id,
                };
        }
    }

    private static ApiProblem Unavailable(HttpRequest request, Failure failure)
    {
        var problem = ApiProblem.Unavailable(failure);
        if (!ApiRoutes.Reading.Contains(request.Method, StringComparer.Ordinal))
        {
            (problem.Id, problem.OutcomeUnknown) = (request.HttpContext.NotedId(), failure.IsOutcomeUnknown ? true : null);
            problem.Detail = $"{failure} {CallOutcomes.AdviceFor(failure, problem.Id)}";
        }

        return problem;
    }

    [LoggerMessage(1, LogLevel.Error, "{Method} {Path} failed (failure {Id})")]
    private static partial void LogUnhandled(ILogger log, string method, string path, string? id, Exception exception);
}
