using System.Text.Json;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.AspNetCore.Answers;

/// <summary>Answers with a problem as the application answers its own: by its status pages, or by its problem details service.</summary>
internal static class ApplicationProblems
{
    public static async Task WriteAsync(HttpContext context, ApiProblem problem)
    {
        var service = context.RequestServices?.GetService<IProblemDetailsService>();
        var wantsPage = WantsStatusPage(context);
        if ((service is not null || wantsPage) && !GrpcAnswer.IsCall(context.Request.ContentType))
        {
            ProblemJson.SetRetryAfter(context.Response, problem);
            context.Response.StatusCode = problem.Status!.Value;
            if (wantsPage)
            {
                context.Features.Set(problem);
                EndRedirectLoop(context);
                return;
            }

            if (await TryWriteAsync(service!, new() { HttpContext = context, ProblemDetails = DetailsOf(problem) }).ConfigureAwait(false))
            {
                return;
            }
        }

        await ProblemJson.WriteAsync(context, problem).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the problem that was left to a status page, if the request now goes to a page for 404. Blazor's template sends every
    /// status there.
    /// </summary>
    public static ApiProblem? FindMisdirected(HttpContext context)
    {
        if (context.Response.StatusCode == StatusCodes.Status200OK || context.Features.Get<ApiProblem>() is not { } problem)
        {
            return null;
        }

        var page = string.Concat(context.Request.Path.ToString().Where(char.IsLetterOrDigit));
        var isFor404 = page.EndsWith("notfound", StringComparison.OrdinalIgnoreCase) || page.EndsWith("404", StringComparison.Ordinal);
        return isFor404 ? problem : null;
    }

    /// <summary>Answers without a status page, a user and an endpoint, which would show how far the request has come.</summary>
    public static async Task WriteAnonymouslyAsync(HttpContext context, ApiProblem problem)
    {
        var user = context.User;
        var endpoint = context.GetEndpoint();
        context.Features.Get<IStatusCodePagesFeature>()?.Enabled = false;
        context.User = new();
        context.SetEndpoint(null);
        try
        {
            await WriteAsync(context, problem).ConfigureAwait(false);
        }
        finally
        {
            context.User = user;
            context.SetEndpoint(endpoint);
        }
    }

    private static async Task<bool> TryWriteAsync(IProblemDetailsService service, ProblemDetailsContext problem)
    {
        if (!await service.TryWriteAsync(problem).ConfigureAwait(false))
        {
            return false;
        }

        // MVC's writer claims the problems of all controllers, and writes only those of API controllers.
        var response = problem.HttpContext.Response;
        foreach (var writer in problem.HttpContext.RequestServices.GetServices<IProblemDetailsWriter>())
        {
            if (!IsWritten(response) && writer.CanWrite(problem))
            {
                await writer.WriteAsync(problem).ConfigureAwait(false);
            }
        }

        return IsWritten(response);
    }

    private static bool IsWritten(HttpResponse response) => response.HasStarted || response.ContentType is not null;

    /// <summary><c>UseStatusCodePages</c> fills an answer that has no body.</summary>
    private static bool WantsStatusPage(HttpContext context) =>
        context.Features.Get<IStatusCodePagesFeature>() is { Enabled: true }
        && context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase)
        && context.Features.Get<IStatusCodeReExecuteFeature>() is null
        && context.GetEndpoint()?.Metadata.GetMetadata<ISkipStatusCodePagesMetadata>() is null;

    /// <summary>A status page that redirects to a limited page would be refused again and again.</summary>
    private static void EndRedirectLoop(HttpContext context)
    {
        var status = context.Response.StatusCode;
        var path = (context.Request.PathBase + context.Request.Path).ToUriComponent();
        context.Response.OnStarting(() =>
        {
            var target = context.Response.Headers.Location.ToString().Split('?')[0];
            if (target.Length > 0 && target.EndsWith(path, StringComparison.OrdinalIgnoreCase))
            {
                context.Response.StatusCode = status;
                context.Response.Headers.Location = default;
            }

            return Task.CompletedTask;
        });
    }

    /// <summary>The application's serializer does not know our type, and may rename its members. Extensions keep their names.</summary>
    public static ProblemDetails DetailsOf(ApiProblem problem)
    {
        var details = new ProblemDetails { Type = problem.Type, Title = problem.Title, Status = problem.Status, Detail = problem.Detail };
        foreach (var member in JsonSerializer.SerializeToElement(problem, ProblemJsonContext.Default.ApiProblem).EnumerateObject())
        {
            if (member.Name is not ("type" or "title" or "status" or "detail"))
            {
                details.Extensions[member.Name] = member.Value.ValueKind == JsonValueKind.String ? member.Value.GetString() : member.Value;
            }
        }

        return details;
    }
}
