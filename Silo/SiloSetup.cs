using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Trace;
using Orleans.Configuration;
using Orleans.Dashboard;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Storage;
using Throttle.Client.Connections;
using Throttle.Core.Budgets;
using Throttle.Core.Certificates;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Membership;
using Throttle.Grains.MemberTables;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;
using Throttle.Silo.Stores;

namespace Throttle.Silo;

/// <summary>Configures a silo from the options.</summary>
/// <param name="member">The options of the cluster's membership.</param>
/// <param name="buckets">The options of the buckets.</param>
/// <param name="addresses">The addresses of this silo and of the primary.</param>
/// <param name="store">The connection to Redis or PostgreSQL; null if the data is elsewhere.</param>
/// <param name="data">The folder for the data of a silo that runs alone. If both are null, all data is in memory.</param>
/// <param name="certificate">The certificate for the connections of the cluster; null if they are not encrypted.</param>
internal sealed class SiloSetup(
    MemberOptions member, BucketOptions buckets, MemberAddresses addresses, SharedStore? store, DataFolder? data,
    CertificateFiles? certificate)
{
    private const string StorageName = "throttle";
    private static readonly TimeSpan NoCollection = TimeSpan.FromDays(3650);

    /// <summary>Configures a silo.</summary>
    /// <param name="silo">The silo to configure.</param>
    /// <param name="orleans">The section Orleans of the configuration. It may name other providers for the list of members and for storage.</param>
    /// <param name="context">The server's context.</param>
    public void Configure(ISiloBuilder silo, IConfiguration orleans, EngineContext context)
    {
        silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (member.ClusterId, member.ServiceId));
        silo.Configure<EndpointOptions>(Configure);
        silo.Configure<ClusterMembershipOptions>(Configure);
        silo.Configure<GrainDirectoryOptions>(grains => grains.CacheSize = MemoryBudget.FitTable(grains.CacheSize, bytesEach: 1_000));
        AddCertificate(silo);
        silo.Services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>();
        if (!orleans.GetSection("Clustering").Exists())
        {
            AddClustering(silo);
        }

        if (!orleans.GetSection($"GrainStorage:{StorageName}").Exists())
        {
            AddStorage(silo, hasRuleFile: context.RuleFile is not null);
        }

        silo.UseThrottleServerDefaults().AddThrottleGrains(grains =>
        {
            (grains.FirstRules, grains.BatchPermits, grains.FlushInterval, grains.MaxQueuedCalls) =
                (context.FirstRules, buckets.BatchPermits, buckets.FlushInterval, buckets.MaxQueuedCalls);
            grains.MaxBuckets = context.Options.MaxBuckets ?? grains.MaxBuckets;
            grains.AreRowsLight = context.Options.MaxBuckets is null;
            grains.LongTail = buckets.LongTail;
            grains.FailClosedSpaces = buckets.FailClosedSpaces;
            grains.LastEnd = data?.LastEnd;
            grains.WarnsOfIgnoredRules = false;
            grains.MonitoredKeys = context.Options.TopKeys;
        });
        AddExtras(silo, orleans, context);
        silo.Services.AddSingleton<IServerSteps>(CreateSteps);
        if (data is not null)
        {
            silo.Services.AddSingleton<IHealthWarning>(data);
        }
    }

    private ServerSteps CreateSteps(IServiceProvider services)
    {
        store?.LogTo(services.GetRequiredService<ILogger<SharedStore>>());
        var rules = services.GetService<RuleFile>();
        if (data is not null)
        {
            rules?.MissedEdit = new(data.Path);
        }

        return new(services.GetRequiredService<IHostApplicationLifetime>(), services.GetService<MemberCheck>(), data, rules);
    }

    private void AddExtras(ISiloBuilder silo, IConfiguration orleans, EngineContext context)
    {
        OpenGateway.Watch(silo.Services, member);
        if (data is not null && !orleans.GetSection("Clustering").Exists())
        {
            LoneDirectory.AddTo(silo.Services);
            silo.Configure<BucketGrainOptions>(grains => grains.IsAlone = true);
        }

        if (member.Dashboard)
        {
            silo.AddDashboard();
        }

        if (context.Clock is VirtualTimeProvider)
        {
            UseVirtualClock(silo.Services, context.Clock);
        }

        // The spans of calls between grains cost time, so there are none unless traces are sent.
        if (silo.Services.Any(service => service.ServiceType == typeof(TracerProvider)))
        {
            silo.AddActivityPropagation();
        }
    }

    /// <summary>Lets the buckets follow the virtual clock. The silo itself, its probes and its grain directory keep real time.</summary>
    private static void UseVirtualClock(IServiceCollection services, TimeProvider clock)
    {
        services.AddKeyedSingleton(TimeProviderNames.Grains, (_, _) => clock);

        // Orleans measures idle time by the real clock. It would drop a bucket that is not full yet by the virtual clock.
        services.PostConfigure<GrainCollectionOptions>(collection =>
        {
            foreach (var name in collection.ClassSpecificCollectionAge.Keys.ToArray())
            {
                collection.ClassSpecificCollectionAge[name] = NoCollection;
            }
        });
    }

    private void AddCertificate(ISiloBuilder silo)
    {
        if (certificate is not null)
        {
            silo.UseCertificate(certificate);
        }

        // Without a list in storage, the engine has already tried the primary.
        if (addresses.Primary is null)
        {
            silo.Services.AddSingleton(provider => new MemberCheck(
                provider.GetRequiredService<IMembershipTable>(), addresses.Silo, certificate));
        }
    }

    private void AddClustering(ISiloBuilder silo)
    {
        if (store is null)
        {
            silo.UseDevelopmentClustering(addresses.Primary);
            return;
        }

        silo.Configure<SiloOptions>(named => named.SiloName ??= $"{ServerRows.ServerName}{Guid.NewGuid().ToString("N")[..5]}");
        silo.Services.AddSingleton<IMemberStore>(store);
        RestoringMembershipTable.AddTo(silo.Services, JoinSettings.OfServer);
    }

    private void AddStorage(ISiloBuilder silo, bool hasRuleFile)
    {
        if (((IRecords?)store ?? data?.Records) is not { } records)
        {
            silo.AddMemoryGrainStorage(StorageName);
            return;
        }

        // A silo with Orleans' plain provider writes JSON also into a store that was restored as binary.
        silo.Services.AddSingleton(provider => new RecordCodec(provider.GetRequiredService<Serializer>(), JsonRecords.Reader));
        silo.Services.AddStore(provider =>
        {
            var check = new StoredRulesCheck(records, provider.GetRequiredService<RecordCodec>(), hasRuleFile);
            return new(records, store?.Address.ToString() ?? "The data folder", member.JoinTimeout, FindFaultAsync);

            async Task<string?> FindFaultAsync(RawRecord? rules, CancellationToken cancellationToken)
            {
                var missing = store is null ? null : await store.FindMissingRightsAsync().ConfigureAwait(false);
                return missing ?? await check.FindFaultAsync(rules, cancellationToken).ConfigureAwait(false);
            }
        });
        if (store is not null)
        {
            var kind = new ServerStore(store.Address is RedisAddress ? ServerStore.Redis : ServerStore.Postgres);
            silo.Services.AddSingleton(kind).AddSingleton<IGrainPropertiesProvider>(kind);
            silo.Services.TryAddSingleton<MemberWatch>();
        }
    }

    private void Configure(EndpointOptions endpoints)
    {
        endpoints.AdvertisedIPAddress = addresses.Silo.Address;
        endpoints.SiloPort = member.SiloPort;
        endpoints.GatewayPort = member.GatewayPort;

        // No silo may join one that runs alone. It still has to listen, so it does on a free port that nobody knows.
        endpoints.SiloListeningEndpoint = addresses.IsAlone
            ? new IPEndPoint(IPAddress.Loopback, 0)
            : new IPEndPoint(addresses.ListenAddress, member.SiloPort);
        endpoints.GatewayListeningEndpoint = member.GatewayPort == 0 ? null : new IPEndPoint(addresses.ListenAddress, member.GatewayPort);
    }

    private void Configure(ClusterMembershipOptions membership)
    {
        membership.DetectLossesWithin(member.DetectionTime);
        membership.NumVotesForDeathDeclaration = member.DeathVotes;
        membership.IAmAliveTablePublishTimeout = member.AliveInterval;
        membership.MaxJoinAttemptTime = member.JoinTimeout;
    }
}
