using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Client;
using Throttle.Client.Connections;
using Throttle.Client.Rules;
using Throttle.Core.Budgets;
using Throttle.Core.Certificates;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Membership;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Engines;
using Throttle.Persistence.Redis;

namespace Throttle.Replicas;

/// <summary>Builds the host of one private silo. It has its own services, and takes only what is named here from the application.</summary>
internal sealed record PrivateSiloSetup(
    Replica Replica, ThrottleRedisOptions Options, ReplicaIds Ids, ReplicaEndpoint Endpoint, LazyRedisLink Redis, CertificateFiles Certificate)
{
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(15);

    // Nobody waits for this silo, and the next attempt looks for the reason.
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(45);

    /// <param name="end">Learns when the silo must end.</param>
    /// <param name="earlierRules">The rules of the last silo; null if there was none.</param>
    public IHost Build(SiloEnd end, ClusterRules? earlierRules)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        var services = builder.Services;
        services.AddSingleton<ILoggerFactory>(new PrivateSiloLogs(Replica.Application.GetRequiredService<ILoggerFactory>()));
        services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        services.AddSingleton(new ReplicaState(Replica.Application, Replica.Counts, Replica.Rules.Overrides, Replica.Instruments, earlierRules));
        services.AddKeyedSingleton(SiloRules.ServiceKey, Replica.Rules.Declared);
        services.AddKeyedSingleton(TimeProviderNames.Grains, Replica.Time);
        builder.UseOrleans(Configure);
        RemoveChecksOfApplication(services);
        services.AddSingleton<IHostLifetime>(end);
        services.AddSingleton<IFatalErrorHandler>(end);
        services.AddSingleton<IServerSteps>(end);
        return builder.Build();
    }

    /// <summary>The application's host runs these. Here they would warn twice, or miss its middleware.</summary>
    private static void RemoveChecksOfApplication(IServiceCollection services)
    {
        Type[] checks = [typeof(PackageChecks), typeof(RuleWarningLog)];
        foreach (var check in services.Where(service => !service.IsKeyedService && checks.Contains(service.ImplementationType)).ToList())
        {
            services.Remove(check);
        }
    }

    private static void Configure(ClusterMembershipOptions membership)
    {
        membership.DetectLossesWithin(DetectionTime);
        membership.MaxJoinAttemptTime = JoinTimeout;

        // New replicas have new addresses. They soon start without crashed ones, and a wrong verdict only costs the other its silo.
        membership.IAmAliveTablePublishTimeout = ServerRows.SignInterval;
        membership.NumMissedTableIAmAliveLimit = 5;
    }

    private void Configure(ISiloBuilder silo)
    {
        silo.Configure<ClusterOptions>(cluster =>
        {
            cluster.ServiceId = Ids.Service;
            cluster.ClusterId = Ids.Cluster;
        });
        silo.Configure<EndpointOptions>(Configure);
        silo.Configure<ClusterMembershipOptions>(Configure);
        silo.Configure<GrainDirectoryOptions>(grains => grains.CacheSize = MemoryBudget.FitTable(grains.CacheSize, bytesEach: 1_000));
        silo.UseCertificate(Certificate);
        silo.UseThrottleServerDefaults().AddThrottleGrains(Configure);
        ThrottleRedisClusteringExtensions.Use(silo, _ => Redis);
        ThrottleRedisStorageExtensions.Add(silo, _ => Redis);
        if (Replica.Application.GetService<IPeerExchange>() is { } peers)
        {
            silo.Services.AddSingleton(peers).AddThrottleRegion();
        }

        silo.Services.AddThrottleClient(client => client.Unmatched = Replica.Options.Unmatched);
        Options.ConfigureSilo?.Invoke(silo);
    }

    private void Configure(EndpointOptions endpoints)
    {
        endpoints.AdvertisedIPAddress = Endpoint.Advertised.Address;
        endpoints.SiloPort = Endpoint.Advertised.Port;
        endpoints.SiloListeningEndpoint = Endpoint.Listening;
        endpoints.GatewayPort = 0;
    }

    private void Configure(BucketGrainOptions grains)
    {
        var chosen = Replica.Options.ChosenMaxBuckets;
        grains.MaxBuckets = chosen ?? grains.MaxBuckets;
        grains.AreRowsLight = chosen is null;
        grains.MonitoredKeys = Replica.MonitoredKeys;
        grains.UndoesEditsAtStart = false;
    }
}
