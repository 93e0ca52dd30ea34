using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Throttle.Tests.AspNetCore.Spellings;

/// <summary>The counts of an application's handlers, as <see cref="Testing.Spellings.SiteClient"/> reads them.</summary>
internal sealed class HandlerRuns
{
    private readonly ConcurrentDictionary<string, int> _runs = new(StringComparer.Ordinal);

    public static void Count(HttpContext context, string handler)
    {
        var all = context.RequestServices.GetRequiredService<HandlerRuns>();
        all._runs.AddOrUpdate(handler, 1, (_, runs) => runs + 1);
        context.Response.Headers["Handler"] = handler;
    }

    public static void CountLink(HttpContext context, string? code)
    {
        if (code is "aB" or "Ab")
        {
            Count(context, $"link-{code}");
        }
    }

    public static void MapCounts(IEndpointRouteBuilder routes) => routes.MapGet("/runs", (HttpContext context, string of) =>
    {
        var all = context.RequestServices.GetRequiredService<HandlerRuns>();
        context.Response.Headers["Runs"] = $"{all._runs.GetValueOrDefault(of)}";
    });

    /// <summary>Maps the handlers of <see cref="Testing.Spellings.SiteHandler.All"/> as minimal APIs.</summary>
    public static void MapMinimalApis(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/login", (HttpContext context) => Count(context, "login"));
        routes.MapGet("/login", (HttpContext context) => Count(context, "form"));
        routes.MapMethods("/report", ["GET", "HEAD"], (HttpContext context) => Count(context, "report"));
        routes.MapGet("/s/{code}", CountLink);
        routes.MapPost("/logins", (HttpContext context) => Count(context, "logins"));
        routes.MapPost("/admin/login", (HttpContext context) => Count(context, "admin"));
        routes.MapPost("/login/help", (HttpContext context) => Count(context, "help"));
    }
}
