using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Answers;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Engines;

namespace Throttle.AspNetCore.Requests;

/// <summary>Limits the requests of an application by the rules of the <see cref="IThrottle"/> among its services.</summary>
/// <example>
/// <code>
/// builder.Services.AddThrottle(LimitBy.TokenBucket("per-client", 20, "10/s", "ip"));
/// builder.Services.AddThrottleMiddleware(options => options.Proxies = TrustedProxies.Parse("10.0.0.0/8"));
/// …
/// app.UseThrottle();
/// app.MapGet("/health", () => "ok").DisableThrottle();
/// </code>
/// </example>
public static class ThrottleApplication
{
    /// <summary>Adds what <see cref="UseThrottle"/> and endpoints that name a rule need. The application adds <see cref="IThrottle"/> itself.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Changes the options; null for the defaults. The <c>Attributes</c> of several calls add up.</param>
    public static IServiceCollection AddThrottleMiddleware(
        this IServiceCollection services, Action<ThrottleMiddlewareOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddOptions<ThrottleMiddlewareOptions>().ValidateOnStart();
        if (configure is not null)
        {
            options.Configure(own => Configure(own, configure));
        }

        services.AddMetrics().TryAddSingleton<ThrottleGate>();
        RegisteredParts.Of(services).IsAskedFor = true;
        StartChecks.AddAttributes(services);
        RuleWarningLog.AddTo(services);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<ThrottleMiddlewareOptions>, ThrottleMiddlewareOptionsValidator>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<MatcherPolicy, ThrottleEndpointPolicy>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, EndpointRules>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, EarlyDenials>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, EarlyFiles>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, PathBaseSearch>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<ProblemDetailsOptions>, StatusPageFields>());
        services.TryAddSingleton<RulesInForce>();
        services.TryAddSingleton<MissingRules>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHealthWarning, MissingRules>(own => own.GetRequiredService<MissingRules>()));
        services.TryAddSingleton<EndpointThrottle>();
        services.TryAddSingleton<CoverageCheck>();
        services.TryAddSingleton<ForwardedPrefixCheck>();
        services.TryAddSingleton<RewriteCheck>();
        services.TryAddSingleton<ServerComparison>();
        services.TryAddSingleton<PageRules>();
        services.TryAddSingleton<DecisionLog>();
        services.TryAddSingleton<SetupLog>();
        services.TryAddSingleton<RequestCheck>();
        return services;
    }

    /// <summary>
    /// Asks the rule that the endpoint of a request names, or all rules that match. A refusal is answered with problem+json, or with a gRPC
    /// status for a gRPC call. Call this after authentication, so that the user is known, and after <c>UseRouting</c>. Before it, the endpoint
    /// is unknown: the attribute <c>route</c> is missing, exemptions have no effect, and an endpoint that names a rule asks it in addition.
    /// </summary>
    /// <exception cref="InvalidOperationException">The services lack what <see cref="AddThrottleMiddleware"/> adds, or an <see cref="IThrottle"/>.</exception>
    public static IApplicationBuilder UseThrottle(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        Check(app.ApplicationServices);

        // UseEndpoints passes the sources of its endpoints on to the application's services.
        var parts = app.ApplicationServices.GetRequiredService<RegisteredParts>();
        parts.IsAfterEndpoints |= !parts.HasMiddleware
            && app.ApplicationServices.GetService<EndpointDataSource>() is CompositeEndpointDataSource all && all.DataSources.Any();
        parts.HasMiddleware = true;
        return app.UseMiddleware<ThrottleMiddleware>();
    }

    /// <summary>As <see cref="ThrottleAttribute"/>, for endpoints that are mapped.</summary>
    public static TBuilder RequireThrottle<TBuilder>(this TBuilder endpoints, string rule)
        where TBuilder : IEndpointConventionBuilder => Require(endpoints, new(rule) { Builder = endpoints });

    /// <summary>Adds the rules that endpoints name.</summary>
    internal static TBuilder Require<TBuilder>(TBuilder endpoints, ThrottleAttribute attribute)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        endpoints.Add(endpoint =>
        {
            // Some builders have no services; those that have would show the gate.
            if (endpoint.ApplicationServices.GetService<IServiceProviderIsService>() is not null)
            {
                Check(endpoint.ApplicationServices);
            }

            endpoint.Metadata.Add(attribute);
        });
        return endpoints;
    }

    /// <summary>As <see cref="DisableThrottleAttribute"/>, for endpoints that are mapped.</summary>
    public static TBuilder DisableThrottle<TBuilder>(this TBuilder endpoints)
        where TBuilder : IEndpointConventionBuilder
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        endpoints.Add(endpoint => endpoint.Metadata.Add(new DisableThrottleAttribute()));
        return endpoints;
    }

    /// <summary>A call that replaced the attributes of an earlier one would turn off the rules that need them.</summary>
    private static void Configure(ThrottleMiddlewareOptions options, Action<ThrottleMiddlewareOptions> configure)
    {
        var earlier = options.Attributes;
        var earlierAsync = options.AttributesAsync;
        configure(options);
        if (earlierAsync is not null && options.AttributesAsync is { } laterAsync && laterAsync != earlierAsync)
        {
            options.AttributesAsync = async context =>
                [.. await laterAsync(context).ConfigureAwait(false), .. await earlierAsync(context).ConfigureAwait(false)];
        }

        if (earlier is not null && options.Attributes is { } later && later != earlier)
        {
            options.Attributes = context => later(context).Concat(earlier(context));
        }
    }

    private static void Check(IServiceProvider services)
    {
        var known = services.GetService<IServiceProviderIsService>();
        if (known?.IsService(typeof(IThrottle)) == false)
        {
            throw new InvalidOperationException("There is no IThrottle among the services; call AddThrottle, AddThrottleRemote or AddThrottleClient.");
        }

        if (services.GetService<ThrottleGate>() is null)
        {
            throw new InvalidOperationException("Throttle's services are missing; call AddThrottleMiddleware on the application's services.");
        }
    }
}
