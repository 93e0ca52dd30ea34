using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server.Hosting;
using Throttle.Server.Http;
using Throttle.Server.Regions;

namespace Throttle.Server.OldNames;

/// <summary>The routes from before version 0.1.0. They call today's handlers, need the same rights, and are not in the OpenAPI document.</summary>
internal sealed class OldNamesFront : IFront
{
    public void AddServices(IServiceCollection services) =>
        HttpJson.AddTo(services.AddSingleton<StartEndpoint>(), OldNamesJson.Default);

    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        var hidden = routes.MapGroup("").ExcludeFromDescription();
        hidden.MapPost("/v1/begin", BeginAsync).AsApi("begin").Asks(checksRules: true);
        hidden.MapPost("/v1/ran", RanAsync).AsApi("ran").Asks(checksRules: true);
        if (routes.ServiceProvider.GetService<RegionEndpoint>() is { } regions)
        {
            hidden.MapPost("/v1/replication", regions.TakeAsync).AsApi("replicate").RequireAuthorization(TokenPolicies.Peers);
        }
    }

    private static async Task<JsonHttpResult<Bodies.StartAnswer>> BeginAsync(HttpContext context, Body<Bodies.StartRequest> body, StartEndpoint start)
    {
        var answer = await start.StartAsync(context, body).ConfigureAwait(false);
        return answer.Value is { Outcome: "started" } started ? TypedResults.Json(started with { Outcome = "begun" }) : answer;
    }

    private static async Task<RanAnswer> RanAsync(HttpContext context, Body<Bodies.ReportStartedRequest> body, StartEndpoint start) =>
        new((await start.ReportStartedAsync(context, body).ConfigureAwait(false)).Value!.Useful);

    internal sealed record RanAnswer(bool Ran);
}
