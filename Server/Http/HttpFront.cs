using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core.Time;
using Throttle.Hosting.Engines;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary>
/// Throttle's own HTTP API, with <c>/health</c>, <c>/demo</c> and <c>/openapi</c>. <c>/v1/clock</c> exists only on a server with a virtual
/// clock. The endpoints for usage, the history of the rules, the audit log and queues exist only on a host with the service that they need.
/// </summary>
internal sealed class HttpFront : IFront
{
    public void AddServices(IServiceCollection services)
    {
        HttpJson.AddTo(services, HttpJson.Default);
        services.AddThrottleDescription();
        RuleWarningLog.AddTo(services);
        services.AddSingleton<NodeHealth>().AddHealthChecks().AddCheck<NodeHealth>("node");

        // The answer already tells that the node is not ready. The log would repeat this for every health check.
        services.AddLogging(log => log.AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None));
    }

    public void MapEndpoints(IEndpointRouteBuilder routes)
    {
        var services = routes.ServiceProvider;
        var permits = routes.MapGroup("").WithTags("Permits");
        AcquireEndpoint.Map(permits);
        ReturnEndpoint.MapReturn(permits);
        ReturnEndpoint.MapRenew(permits);
        PauseEndpoint.Map(permits);
        StartEndpoint.Map(permits);
        HoldEndpoint.Map(permits);
        AdminApi.MapState(routes, acceptsWork: true);
        MapOperations(routes.MapGroup("").WithTags("Health"), services.GetRequiredService<NodeHealth>());
        MapOthers(routes, services);
        routes.MapOpenApi();
    }

    public void Describe(Banner banner) => banner.Try($"curl -i {banner.Address}/v1/acquire -d '{SampleRequest.For(banner.Rules)}'");

    private static void MapOperations(RouteGroupBuilder routes, NodeHealth health)
    {
        ((IEndpointConventionBuilder)routes).Finally(RequestChecks.AddTo);
        routes.MapHealthChecks("/health/live", new() { Predicate = _ => false, ResponseWriter = NodeHealth.WriteLiveAsync })
            .AsReading("live", "Whether the process answers", "The check depends on nothing else.").Gives<Bodies.Live>(200);
        routes.MapHealthChecks("/health/ready", new() { ResponseWriter = health.WriteReadyAsync })
            .AsReading("ready", "Whether the node accepts requests", "Answers 503 as soon as the node begins to stop. A node of a cluster also answers 503 until it has joined the cluster, and while it cannot reach it.")
            .Gives<Bodies.Ready>(200, 503);
    }

    private static void MapOthers(IEndpointRouteBuilder routes, IServiceProvider services)
    {
        var clock = services.GetRequiredService<ThrottleApiOptions>().Clock;
        routes.MapMethods(DemoEndpoint.Path, ApiRoutes.Reading, new DemoEndpoint(clock).Stream).WithTags("Demo").AsApi("demoStream")
            .Gives<IReadOnlyList<string>>(200).Fails(400).RequireAuthorization(TokenPolicies.Read);
        AdminApi.MapReports(routes);
        if (clock is VirtualTimeProvider moved)
        {
            var endpoint = new ClockEndpoint(moved);
            routes.MapMethods("/v1/clock", ApiRoutes.Reading, endpoint.Show).WithTags("Clock").AsApi("showClock");
            routes.MapPost("/v1/clock", endpoint.MoveAsync).WithTags("Clock").AsApi("moveClock").RequireAuthorization(TokenPolicies.Admin);
        }
    }
}
