using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using StackExchange.Redis;
using Throttle.Core.Audit;
using Throttle.Core.Engine;
using Throttle.Core.Idempotency;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Engines;
using Throttle.Persistence.Redis;
using Throttle.Replicas;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Shares the limits of <c>AddThrottle</c> among the replicas of an application.</summary>
/// <remarks>
/// Each replica runs a private Orleans silo, which joins the others in the background. Until then, and in an outage, limits of up to a minute
/// that fail open count in the replica, and <c>on-error</c> decides the rest. The rules follow deployments. Of several calls, the last counts.
/// </remarks>
public static class ThrottleRedisExtensions
{
    private const string Method = nameof(AddThrottleRedis);

    /// <summary>Shares the limits through Redis, with a connection of their own.</summary>
    /// <param name="services">The application's services. They need <c>AddThrottle</c> or <c>AddThrottleRuleFile</c>, before or afterwards.</param>
    /// <param name="connection">
    /// A connection string of StackExchange.Redis, or a <c>redis://</c> or <c>rediss://</c> URL. Without one, as in a build, the application
    /// starts, counts alone, and is unhealthy.
    /// </param>
    /// <param name="configure">Changes the settings; null for the defaults.</param>
    /// <exception cref="ArgumentException">The text is neither a connection string nor a URL.</exception>
    public static IServiceCollection AddThrottleRedis(
        this IServiceCollection services, string? connection, Action<ThrottleRedisOptions>? configure = null) =>
        Add(services, string.IsNullOrWhiteSpace(connection) ? null : new(connection, Method), configure);

    /// <summary>Shares the limits through the default database of the application's multiplexer.</summary>
    /// <param name="services">The application's services. They need <c>AddThrottle</c> or <c>AddThrottleRuleFile</c>, before or afterwards.</param>
    /// <param name="multiplexer">The multiplexer. Close it only after the host has stopped.</param>
    /// <param name="configure">Changes the settings; null for the defaults.</param>
    public static IServiceCollection AddThrottleRedis(
        this IServiceCollection services, IConnectionMultiplexer multiplexer, Action<ThrottleRedisOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(multiplexer);
        return services.AddThrottleRedis(_ => multiplexer, configure);
    }

    /// <summary>Shares the limits through the default database of a multiplexer from the application's services.</summary>
    /// <param name="services">The application's services. They need <c>AddThrottle</c> or <c>AddThrottleRuleFile</c>, before or afterwards.</param>
    /// <param name="getMultiplexer">Called in the background, until it succeeds. Throttle does not close the multiplexer.</param>
    /// <param name="configure">Changes the settings; null for the defaults.</param>
    public static IServiceCollection AddThrottleRedis(
        this IServiceCollection services,
        Func<IServiceProvider, IConnectionMultiplexer> getMultiplexer,
        Action<ThrottleRedisOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(getMultiplexer);
        IConnectionMultiplexer? multiplexer = null;
        return Add(services, new(provider => multiplexer ??= getMultiplexer(provider)), configure);
    }

    private static IServiceCollection Add(IServiceCollection services, RedisSource? redis, Action<ThrottleRedisOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddLogging().AddOptions<ThrottleRedisOptions>().ValidateOnStart();
        if (configure is not null)
        {
            options.Configure(configure);
        }

        var isFirst = !services.Any(service => service.ServiceType == typeof(ReplicaSetup));
        services.AddSingleton(new ReplicaSetup(redis, services));
        if (isFirst)
        {
            AddEngine(services);
        }

        return services;
    }

    private static void AddEngine(IServiceCollection services)
    {
        services.AddSingleton<IValidateOptions<ThrottleRedisOptions>, ThrottleRedisOptionsValidator>();
        services.AddSingleton<Replica>();
        services.AddSingleton<SharedEngine>();
        services.AddSingleton<ISharedEngine>(provider => provider.GetRequiredService<SharedEngine>());
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<SharedEngine>());
        services.AddSingleton<ReplicaLifetime>();
        services.AddHostedService(provider => provider.GetRequiredService<ReplicaLifetime>());
        ReplicaHost.AddTo(services);

        // The in-process engine lacks these.
        AddPart<INodes>(services);
        AddPart<IErasure>(services);
        AddPart<IRuleHistory>(services);
        AddPart<IRuleVersions>(services);
        AddPart<IAuditLog>(services);
        AddPart<IAnswerStore>(services);
        AddPart<IStoreState>(services);
        AddPart<IRegionInbox>(services);
    }

    private static void AddPart<TService>(IServiceCollection services)
        where TService : class => services.TryAddSingleton(provider =>
        {
            var engine = provider.GetRequiredService<SharedEngine>();
            return engine.IsInUse ? (TService)engine.Find(typeof(TService))! : null!;
        });
}
