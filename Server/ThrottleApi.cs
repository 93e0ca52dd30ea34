using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Server.Access;
using Throttle.Server.Audit;
using Throttle.Server.Grpc;
using Throttle.Server.Hosting;
using Throttle.Server.Http;

namespace Throttle.Server;

/// <summary>Adds Throttle's HTTP endpoints to any host that has an <c>IThrottle</c> and an <c>IRules</c> among its services.</summary>
public static class ThrottleApi
{
    /// <summary>
    /// Adds the services that <see cref="MapThrottle"/> needs. The host itself adds <c>IThrottle</c>, <c>IRules</c> and further optional
    /// services. An endpoint that needs an optional service exists only if the host has this service.
    /// </summary>
    public static IServiceCollection AddThrottleApi(this IServiceCollection services, ThrottleApiOptions? options = null) =>
        AddThrottleApi(services, options ?? new ThrottleApiOptions(), Fronts.CreateAll());

    /// <summary>Adds the given fronts with their current options, and the tokens of a file if there is one.</summary>
    internal static IServiceCollection AddThrottleApi(
        this IServiceCollection services, ThrottleApiOptions options, IReadOnlyList<IFront> fronts, TokenSource? tokens = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddRouting();
        services.AddSingleton(options);
        services.AddSingleton<IProblemDetailsWriter, ProblemWriter>().AddProblemDetails().AddExceptionHandler<ExceptionProblems>();
        services.AddSingleton(provider => new AuditTrail(options.Clock, provider.GetRequiredService<ILogger<AuditTrail>>(), provider.GetService<IAuditLog>()));
        services.AddSingleton<WaitingRequests>();
        services.AddSingleton(provider => new AdminBuckets(
            provider.GetRequiredService<IThrottle>(), provider.GetRequiredService<IRules>(), provider.GetRequiredService<AuditTrail>(), options.Clock));
        services.AddSingleton<AnswerReplay>().AddSingleton<GrpcReplay>();
        services.AddSingleton(_ => new Callers(() => options.AdminToken, tokens, TimeProvider.System));
        services.AddTokenPolicies();
        services.ConfigureOpenTelemetryMeterProvider(metrics => metrics.AddMeter([.. fronts.SelectMany(front => front.Meters)]));
        foreach (var front in fronts)
        {
            services.AddSingleton(front);
            front.AddServices(services);
        }

        return services;
    }

    /// <summary>
    /// Returns errors and unknown paths and methods as problem responses, and checks requests before their bodies are read. Add it before
    /// all other middleware.
    /// </summary>
    public static IApplicationBuilder UseThrottleProblems(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);

        // /v1/acquire is short-circuited, so the middleware after UseRouting does not run for it.
        return app.Use(ClosedConnections.PassAsync).UseExceptionHandler().UseRouting().UseStatusCodePages().Use(RequestChecks.PassAsync).UseAuthentication().UseAuthorization();
    }

    /// <summary>Maps the endpoints of all fronts.</summary>
    public static IEndpointRouteBuilder MapThrottle(this IEndpointRouteBuilder routes)
    {
        ArgumentNullException.ThrowIfNull(routes);
        foreach (var front in routes.ServiceProvider.GetServices<IFront>())
        {
            front.MapEndpoints(routes);
        }

        return routes;
    }
}
