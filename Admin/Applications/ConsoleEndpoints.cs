using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Engine;
using Throttle.Core.Queues;
using Throttle.Core.Usage;
using Throttle.Server.Access;
using Throttle.Server.Console;
using Throttle.Server.Http;
using Throttle.Server.Replay;

namespace Throttle.Server.Applications;

/// <summary>Maps the console in an application: the server's endpoints for operators, and the few that differ here.</summary>
internal sealed class ConsoleEndpoints(IServiceProvider services)
{
    private const string NoActivity =
        "This application does not remember recent decisions. Map the console in a silo, and call AddThrottleConsole in all silos.";

    private readonly NodeHealth _health = ActivatorUtilities.CreateInstance<NodeHealth>(services);

    /// <param name="routes">The routes below the prefix, with the <see cref="ConsoleServices"/>.</param>
    public static void Map(IEndpointRouteBuilder routes)
    {
        var own = new ConsoleEndpoints(routes.ServiceProvider);
        var all = routes.MapGroup("").ExcludeFromDescription().DisableValidation();
        all.WithMetadata(new OutputCacheAttribute { NoStore = true });
        all.MapMethods("", ApiRoutes.Reading, RedirectAsync);
        ConsoleFiles.Map(all.MapGroup("/console"));

        // A visitor of the page is sent to the login. A script or a program gets 401.
        var api = all.MapGroup("").DisableCookieRedirect();
        api.MapGet("/console/session", own.ShowSession).AsApi("showSession");
        api.MapMethods("/health/ready", ApiRoutes.Reading, own.ShowReadyAsync).AsApi("ready");
        AdminApi.MapState(api, acceptsWork: false);
        AdminApi.MapReports(api);
        ReturnEndpoint.MapReturn(api);
        WhatIfEndpoint.Map(api);

        // Otherwise the application's fallback could answer with its start page.
        api.Map("/v1/{throttlePart}/{**throttleRest}", own.RefuseAsync);
    }

    /// <summary>The address is relative, so it also works behind a proxy that adds a prefix.</summary>
    private static Task RedirectAsync(HttpContext context)
    {
        var path = context.Request.PathBase.Add(context.Request.Path).ToUriComponent();
        var lastSegment = path[(path.LastIndexOf('/') + 1)..];
        context.Response.Redirect(lastSegment.Length == 0 ? "console" : $"./{lastSegment}/console");
        return Task.CompletedTask;
    }

    private Ok<ConsoleSession> ShowSession(HttpContext context) =>
        TypedResults.Ok(new ConsoleSession(context.CallerName()!, AccessScopes.Admin, HasToken: false, RulesReadOnly: false)
        {
            NoActivity = Lacks<IRecentDecisions>() ? NoActivity : null,
        });

    private async Task ShowReadyAsync(HttpContext context, CancellationToken cancellationToken)
    {
        var failure = await services.GetRequiredService<IThrottle>().CheckHealthAsync(cancellationToken).ConfigureAwait(false);
        var reason = services.GetServices<IHealthWarning>().FindFault() ?? failure?.ToString();
        context.Response.StatusCode = reason is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        await _health.WriteAsync(context, isReady: reason is null, reason).ConfigureAwait(false);
    }

    private Task RefuseAsync(HttpContext context)
    {
        var request = context.Request;
        if (FindMissing(request.RouteValues["throttlePart"] as string) is { } reason)
        {
            return ProblemJson.WriteAsync(context, new(501, "not-available", reason));
        }

        var detail = $"There is no endpoint for {request.Method} '{ApiProblem.Shorten(request.Path)}'. "
            + "An application has only the admin API; a Throttle server also has the endpoints that take permits.";
        return ProblemJson.WriteAsync(context, new(404, "no-such-path", detail));
    }

    private string? FindMissing(string? part) => part switch
    {
        "live" or "tail" or "series" or "top" when Lacks<IRecentDecisions>() => NoActivity,
        "cluster" when Lacks<INodes>() => "This application does not know the nodes. Map the console in a silo to see them.",
        "erase" when Lacks<IErasure>() => "This application cannot erase a customer. Map the console in a silo with AddThrottleGrains.",
        "queues" or "failed" when Lacks<IWorkQueues>() => "This application has no IWorkQueues.",
        "usage" when Lacks<IUsage>() => "This application has no IUsage.",
        _ => null,
    };

    private bool Lacks<T>() => services.GetService<T>() is null;
}
