using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Http;

namespace Throttle.Server.Applications;

/// <summary>Does for each endpoint in an application what the server's middleware does, and keeps an unprotected console closed.</summary>
/// <param name="services">The <see cref="ConsoleServices"/>.</param>
/// <param name="prefix">The prefix of the console.</param>
internal sealed partial class ConsoleGuard(IServiceProvider services, string prefix)
{
    private readonly ExceptionProblems _problems = new(problems: null, services.GetRequiredService<ILogger<ExceptionProblems>>());
    private bool _isClosureLogged;

    private string ClosedReason =>
        $"Throttle's console is closed. Open it with MapThrottleConsole(\"{prefix}\").RequireAuthorization(\"YOUR-POLICY\"), "
        + "or with AllowAnonymous() if something else protects it.";

    /// <summary>Returns a group whose endpoints are guarded after all its conventions have run, also those of <c>Finally</c>.</summary>
    public RouteGroupBuilder MapGroup(IEndpointRouteBuilder routes)
    {
        // In the metadata, the guard separates the conventions of enclosing groups from those of the console.
        var guarded = routes.MapGroup(prefix).WithMetadata(this);
        ((IEndpointConventionBuilder)guarded).Finally(AddTo);
        return guarded.MapGroup("");
    }

    private static bool EndsAnonymous(IEnumerable<object> metadata) =>
        metadata.LastOrDefault(item => item is IAllowAnonymous || CancelledPolicy.IsRestriction(item)) is IAllowAnonymous;

    private static void Remove<T>(EndpointBuilder endpoint)
    {
        foreach (var item in endpoint.Metadata.Where(item => item is T).ToList())
        {
            endpoint.Metadata.Remove(item);
        }
    }

    private static void Protect(IHeaderDictionary headers)
    {
        headers.CacheControl = "no-store";
        headers.XFrameOptions = "DENY";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }

    private static void CheckOrigin(HttpContext context, RequestChecks checks)
    {
        // Reads are checked too, because the application's CORS policy may let another site see the answer.
        CrossSite.Check(context);
        if (checks.IsChange)
        {
            CrossSite.CheckUnreported(context.Request);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Reason}")]
    private static partial void LogClosed(ILogger log, string reason);

    /// <summary>Completes an endpoint that has the conventions of the application.</summary>
    private void AddTo(EndpointBuilder endpoint)
    {
        // Names must be unique in the whole application, and the policies for tokens do not exist there.
        Remove<IEndpointNameMetadata>(endpoint);
        Remove<IRouteNameMetadata>(endpoint);
        Remove<TokenScopeAttribute>(endpoint);
        var isOpen = EndsAnonymous(endpoint.Metadata);
        var isOpenByItself = EndsAnonymous(endpoint.Metadata.SkipWhile(item => item != this));
        Remove<ConsoleGuard>(endpoint);
        if (!isOpen)
        {
            // In ASP.NET Core, AllowAnonymous on an enclosing group would silently cancel the console's own policy.
            Remove<IAllowAnonymous>(endpoint);
        }

        // A bare policy or requirement opens nothing: only IAuthorizeData makes ASP.NET Core check that authorization has run.
        if (!endpoint.Metadata.Any(item => item is IAuthorizeData or IAllowAnonymous))
        {
            Close(endpoint);
            return;
        }

        var next = endpoint.RequestDelegate!;
        var checks = endpoint.Metadata.OfType<RequestChecks>().LastOrDefault();
        endpoint.RequestDelegate = context => PassAsync(context, checks, next);
        if (!isOpenByItself)
        {
            var waived = isOpen ? endpoint.Metadata.Count(CancelledPolicy.IsRestriction) : 0;
            endpoint.RequestDelegate = new CancelledPolicy(endpoint.RequestDelegate, waived).PassAsync;
        }
    }

    private void Close(EndpointBuilder endpoint)
    {
        // A fallback policy would send visitors to a login that cannot help.
        endpoint.Metadata.Add(new AllowAnonymousAttribute());
        endpoint.RequestDelegate = context =>
        {
            Protect(context.Response.Headers);
            return ProblemJson.WriteAsync(context, new(StatusCodes.Status403Forbidden, "console-closed", ClosedReason));
        };
        if (!Interlocked.Exchange(ref _isClosureLogged, true))
        {
            LogClosed(services.GetRequiredService<ILogger<ConsoleGuard>>(), ClosedReason);
        }
    }

    private async Task PassAsync(HttpContext context, RequestChecks? checks, RequestDelegate next)
    {
        var application = context.RequestServices;
        context.RequestServices = OverlayOf(application);
        context.Features.Set(ApplicationUser.Of(context.User));
        Protect(context.Response.Headers);
        try
        {
            // The page itself has no checks: a link or a login on another site may lead to it.
            if (checks is not null)
            {
                CheckOrigin(context, checks);
            }

            await RequestChecks.PassAsync(context, next).ConfigureAwait(false);
        }
        catch (Exception e) when (!context.Response.HasStarted || ClosedConnections.IsClosed(context, e))
        {
            var cause = await FindCauseAsync(e).ConfigureAwait(false);
            await _problems.TryHandleAsync(context, cause, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            context.RequestServices = application;
        }
    }

    /// <summary>An Orleans client that has started without its cluster throws when its rules are read. That is an outage.</summary>
    private async Task<Exception> FindCauseAsync(Exception thrown)
    {
        if (thrown is not InvalidOperationException)
        {
            return thrown;
        }

        var failure = await services.GetRequiredService<IThrottle>().CheckHealthAsync(CancellationToken.None).ConfigureAwait(false);
        return failure is null ? thrown : new FailureException(failure);
    }

    /// <summary>Bodies and the framework's results look these services up during the request.</summary>
    private ServiceOverlay OverlayOf(IServiceProvider request)
    {
        var overlay = new ServiceOverlay(request);
        overlay.Set(services.GetService<IOptions<JsonOptions>>());
        overlay.Set(services.GetService<IRules>());
        return overlay;
    }
}
