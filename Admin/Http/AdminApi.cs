using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary>The endpoints for operators, in a server and in an application. Each exists only if the host has its services.</summary>
internal static class AdminApi
{
    /// <summary>Maps the endpoints that show and change buckets, rules, overrides and queues.</summary>
    /// <param name="routes">The routes of the host.</param>
    /// <param name="acceptsWork">Whether callers may also add work to queues.</param>
    public static void MapState(IEndpointRouteBuilder routes, bool acceptsWork)
    {
        var services = routes.ServiceProvider;
        BucketEndpoint.Map(routes.MapGroup("").WithTags("Buckets"));
        EraseEndpoint.Map(routes);
        RuleEndpoint.Map(routes.MapGroup("").WithTags("Rules"));
        OverrideEndpoint.Map(routes.MapGroup("").WithTags("Overrides"));
        if (services.GetService<IWorkQueues>() is { } queues)
        {
            var work = routes.MapGroup("").WithTags("Queues").Fails(400, 404, 409, 503);
            var rules = services.GetRequiredService<IRules>();
            QueueEndpoint.Map(work, queues, rules, acceptsWork);
            FailedWorkEndpoint.Map(work, queues, rules);
            BulkWorkEndpoint.Map(work);
        }
    }

    /// <summary>Maps the endpoints for usage, explanations, search, recent decisions, the nodes and the audit log.</summary>
    public static void MapReports(IEndpointRouteBuilder routes)
    {
        var services = routes.ServiceProvider;
        if (services.GetService<IUsage>() is { } usage)
        {
            routes.MapMethods("/v1/usage", ApiRoutes.Reading, new UsageEndpoint(usage).ShowAsync).WithTags("Usage").AsApi("showUsage")
                .Fails(400, 503).Needs(TokenPolicies.Read);
        }

        routes.MapMethods("/v1/explain", ApiRoutes.Reading, ActivatorUtilities.CreateInstance<ExplainEndpoint>(services).ShowAsync)
            .WithTags("Buckets").AsApi("explain").Fails(400, 404).Needs(TokenPolicies.Read);
        routes.MapMethods("/v1/search", ApiRoutes.Reading, ActivatorUtilities.CreateInstance<SearchEndpoint>(services).FindAsync)
            .WithTags("Buckets").AsApi("search").Fails(400).Needs(TokenPolicies.Read);
        if (services.GetService<IRecentDecisions>() is not null)
        {
            ActivityEndpoint.Map(routes.MapGroup("").WithTags("Usage"));
        }

        if (services.GetService<INodes>() is { } nodes)
        {
            routes.MapMethods("/v1/cluster", ApiRoutes.Reading, new ClusterEndpoint(nodes).ShowAsync)
                .WithTags("Health").AsApi("showCluster").Needs(TokenPolicies.Read);
        }

        if (services.GetService<IAuditLog>() is { } audit)
        {
            routes.MapMethods("/v1/audit", ApiRoutes.Reading, new AuditEndpoint(audit).ListAsync).WithTags("Audit").AsApi("listAudit")
                .Fails(400, 503).Needs(TokenPolicies.Read);
        }
    }
}
