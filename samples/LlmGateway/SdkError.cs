using System.Text.Json;
using Throttle.AspNetCore.Answers;
using Throttle.Core;

namespace Throttle.Samples.LlmGateway;

/// <summary>The gateway's own errors, in one form that the SDKs of OpenAI and of Anthropic both read.</summary>
internal static class SdkError
{
    public static async Task CatchAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (BadHttpRequestException e)
        {
            await WriteAsync(context.Response, e.StatusCode, e.Message);
        }
    }

    public static Task RefuseAsync(HttpResponse response, Decision decision)
    {
        if (decision.NeverFits)
        {
            response.Headers["X-Should-Retry"] = "false";
        }
        else if (decision.Rules.Any(answer => answer.Rule.Id == "running" && answer.Limiter.Remaining < answer.Limiter.Limit))
        {
            // A running call may return most of its estimate at any moment. Both fields name the much longer time of a refill.
            response.Headers.RetryAfter = "1";
            response.Headers.Remove("RateLimit");
            return WriteAsync(response, 429, $"Rule '{decision.Rule?.Id}' refuses the request while your other calls are running.");
        }

        return WriteAsync(response, ApiProblem.StatusOf(decision), ApiProblem.Refused(decision).Detail!);
    }

    /// <summary>Writes the error as the answer, or as the last event of a stream that has begun.</summary>
    public static Task WriteAsync(HttpResponse response, int status, string message)
    {
        var type = status switch
        {
            403 => "permission_error",
            404 => "not_found_error",
            429 => "rate_limit_error",
            >= 500 => "api_error",
            _ => "invalid_request_error",
        };
        var code = status == 429 ? "rate_limit_exceeded" : null;
        var body = new { type = "error", error = new { type, message, code } };
        if (response.HasStarted)
        {
            return response.WriteAsync($"event: error\ndata: {JsonSerializer.Serialize(body)}\n\n", CancellationToken.None);
        }

        response.StatusCode = status;
        return response.WriteAsJsonAsync(body, CancellationToken.None);
    }
}
