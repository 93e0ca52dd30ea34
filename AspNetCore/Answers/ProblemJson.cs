using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Throttle.Core.Failures;

namespace Throttle.AspNetCore.Answers;

/// <summary>Problems as <c>application/problem+json</c>.</summary>
public static class ProblemJson
{
    public const string ContentType = "application/problem+json";

    /// <summary>
    /// Answers with a problem: as a gRPC status if the request is a gRPC call, and as JSON otherwise. One that says 503 always says when to try
    /// again, in the body and as <c>Retry-After</c>.
    /// </summary>
    public static Task WriteAsync(HttpContext context, ApiProblem problem)
    {
        if (GrpcAnswer.IsCall(context.Request.ContentType))
        {
            GrpcAnswer.Set(context.Response, context.Request.ContentType, problem);
            return Task.CompletedTask;
        }

        SetRetryAfter(context.Response, problem);
        return JsonBody.WriteAsync(context, problem.Status!.Value, problem, Write, ContentType);
    }

    public static byte[] ToBytes(ApiProblem problem) => JsonSerializer.SerializeToUtf8Bytes(problem, ProblemJsonContext.Default.ApiProblem);

    public static void Write(Utf8JsonWriter writer, ApiProblem problem) => JsonSerializer.Serialize(writer, problem, ProblemJsonContext.Default.ApiProblem);

    /// <summary>Says in a 503 when to try again.</summary>
    internal static void SetRetryAfter(HttpResponse response, ApiProblem problem)
    {
        if (problem.Status == StatusCodes.Status503ServiceUnavailable)
        {
            problem.RetryAfterTicks ??= Failure.RetryAfter.Ticks;
            response.Headers.RetryAfter = RateLimitFields.Seconds(problem.RetryAfterTicks.Value).ToString(CultureInfo.InvariantCulture);
        }
    }
}
