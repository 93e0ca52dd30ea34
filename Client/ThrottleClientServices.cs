using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Runtime.GrainDirectory;
using Throttle.Client.Buckets;
using Throttle.Client.Connections;
using Throttle.Client.Rules;
using Throttle.Client.Shards;
using Throttle.Client.Usage;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Certificates;
using Throttle.Core.Engine;
using Throttle.Core.Idempotency;
using Throttle.Core.Inline;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Engines;

namespace Throttle.Client;

/// <summary>Registers a throttle whose buckets are in a cluster.</summary>
public static class ThrottleClientServices
{
    private static readonly TimeSpan GatewayInterval = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Registers <see cref="IThrottle"/>, <see cref="IInlineLimits"/>, <see cref="IWorkQueues"/>, and the cluster's <see cref="IRules"/>,
    /// <see cref="IRuleHistory"/>, <see cref="IAuditLog"/> and <see cref="IUsage"/>. The host is a client of the cluster (<c>UseOrleansClient</c>) or a silo. A client host waits for the rules
    /// when it starts; in a silo, the silo fetches them. Calling this method again only adds settings.
    /// The throttle replaces that of <c>AddThrottle</c>. Any other <see cref="IThrottle"/> that was registered before stays.
    /// </summary>
    /// <remarks>
    /// <see cref="CallFailures"/> describes what happens when a call fails. The time of the buckets comes from the
    /// <see cref="TimeProvider"/> that grains use: the one registered with the key <see cref="TimeProviderNames.Grains"/>, or without a
    /// key, or the system clock. Time-outs always use real time.
    /// </remarks>
    /// <param name="services">The services of the host.</param>
    /// <param name="configure">Changes the settings; null for the defaults.</param>
    /// <exception cref="OptionsValidationException">
    /// Thrown when the throttle is first resolved: some settings are out of range, and all of them are listed.
    /// </exception>
    public static IServiceCollection AddThrottleClient(
        this IServiceCollection services, Action<ThrottleClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        EngineChoice.RemoveLocal<IRules>(services);
        services.AddClusterRules();
        services.AddOptions<ThrottleClientOptions>();
        if (configure is not null)
        {
            services.Configure(configure);
        }

        if (services.Any(s => s.ServiceType == typeof(ClusterHistory)))
        {
            return services;
        }

        services.AddSingleton<IValidateOptions<ThrottleClientOptions>, ThrottleClientOptionsValidator>();
        services.AddOptions<ClusterRulesOptions>()
            .Configure<IOptions<ThrottleClientOptions>>((rules, client) => rules.PollInterval = client.Value.RulesPollInterval);
        services.TryAddSingleton(TimeProvider.System);
        AddConnection(services);
        AddClusterThrottle(services);
        AddRoutes(services);
        services.Replace(ServiceDescriptor.Singleton<Prefetcher, Prefetcher>());
        services.AddHostedService(provider => provider.GetRequiredService<Prefetcher>());
        services.AddHostedService(provider => provider.GetRequiredService<PendingReturns>());
        services.AddHostedService(provider => provider.GetRequiredService<UsageReporter>());
        services.AddSingleton<ClusterHistory>();
        services.TryAddSingleton<IRuleHistory>(provider => provider.GetRequiredService<ClusterHistory>());
        services.TryAddSingleton<IAuditLog>(provider => provider.GetRequiredService<ClusterHistory>());
        EngineChoice.TryAddShared(services, nameof(AddThrottleClient), provider => provider.GetRequiredService<ClusterThrottle>());
        services.TryAddSingleton<IUsage, ClusterUsage>();
        services.AddSingleton<ClusterInlineLimits>();
        services.TryAddSingleton<IInlineLimits, StartingInlineLimits>();
        services.TryAddSingleton<IAnswerStore, ClusterAnswers>();
        services.TryAddSingleton<IWorkQueues, ClusterWorkQueues>();
        return services;
    }

    /// <summary>
    /// Registers the <see cref="ClusterThrottle"/> alone, which the queues and grain calls of a silo ask. It adds no public
    /// service and no hosted one.
    /// </summary>
    internal static void AddClusterThrottle(IServiceCollection services)
    {
        TokenBucketReferences.AddCopiers(services);
        services.TryAddSingleton<ShardOwners>();
        services.TryAddSingleton<OwnerCircuits>();
        services.TryAddSingleton<GrainCalls>();
        services.TryAddSingleton<BatchCalls>();
        services.TryAddSingleton<PendingReturns>();
        services.TryAddSingleton<OwedPermits>();
        services.TryAddSingleton<OpCalls>();
        services.TryAddSingleton<LateGrants>();
        services.TryAddSingleton<Dispatcher>();
        services.TryAddSingleton<ClusterCircuit>();
        services.TryAddSingleton<UsageReporter>();
        services.TryAddSingleton<ClusterThrottle>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHealthWarning, RulesHealth>());

        // Without a hosted service, prefetched permits would not go back when the silo stops.
        var withoutPrefetch = Options.Create(new ThrottleClientOptions { MaxPrefetch = 0 });
        services.TryAddSingleton(provider => ActivatorUtilities.CreateInstance<Prefetcher>(provider, withoutPrefetch));
    }

    /// <summary>Only a silo uses these services. One with Throttle's grains has better routes.</summary>
    private static void AddRoutes(IServiceCollection services)
    {
        services.TryAddSingleton<IGrainDirectoryCache, ShardCache>();
        services.TryAddSingleton<IShardRoutes, HomeRoutes>();
        services.AddSingleton<IGrainDirectoryResolver, HomeRoutes>();
    }

    private static void AddConnection(IServiceCollection services)
    {
        services.Insert(0, ServiceDescriptor.Singleton<IConfigureOptions<GatewayOptions>>(_ => new ConfigureOptions<GatewayOptions>(gateways => FollowGateways(gateways, services))));
        EndRefusedStarts(services);
        BackgroundStart.AddTo(services);
        services.AddSingleton<IClusterConnectionStatusObserver>(provider => provider.GetRequiredService<ClusterCircuit>());
        services.AddSingleton<ILifecycleParticipant<IClusterClientLifecycle>, RulesLifetime>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, RulesLifetime>();
    }

    /// <summary>Lets the start of a client fail at once if the cluster refuses its connections. A silo has no such filter.</summary>
    private static void EndRefusedStarts(IServiceCollection services)
    {
        if (services.LastOrDefault(service => service.ServiceType == typeof(IClientConnectionRetryFilter)) is { } filter)
        {
            services.AddSingleton<IClientConnectionRetryFilter>(provider => BackgroundStart.FilterOf(provider, new RefusedStart(
                (IClientConnectionRetryFilter)(filter.ImplementationInstance
                    ?? filter.ImplementationFactory?.Invoke(provider)
                    ?? ActivatorUtilities.CreateInstance(provider, filter.ImplementationType!)),
                provider.GetRequiredService<IGatewayListProvider>(),
                provider.GetService<CertificateFiles>())));
        }
    }

    /// <summary>
    /// Lets a client notice soon that the cluster has replaced a silo whose connection stays open. Orleans looks once a minute. This runs first, so
    /// the application's setting wins. A silo uses no gateways.
    /// </summary>
    private static void FollowGateways(GatewayOptions gateways, IServiceCollection services)
    {
        if (!services.Any(service => service.ServiceType == typeof(ILocalSiloDetails)))
        {
            gateways.GatewayListRefreshPeriod = GatewayInterval;
        }
    }
}
