using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Orleans.Serialization;
using Orleans.Serialization.Configuration;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core.Audit;
using Throttle.Core.Engine;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Grains.Buckets;
using Throttle.Grains.Hosting;
using Throttle.Grains.Lifecycle;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;
using Throttle.Grains.Queues;
using Throttle.Grains.Regions;
using Throttle.Grains.Reports;
using Throttle.Grains.Routing;
using Throttle.Grains.Rules;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Grains.Usage;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Engines;
using Throttle.Hosting.Queues;

namespace Throttle.Grains;

/// <summary>Adds Throttle's grains to an Orleans silo.</summary>
public static class ThrottleSiloBuilderExtensions
{
    /// <summary>
    /// Adds the grains for buckets and rules, and the services that they need. The caller must add the grain storage named
    /// <see cref="ThrottleProviders.Storage"/>. Only silos that call this method host the grains; give them the same options. Calling it again only
    /// adds options.
    /// </summary>
    /// <remarks>
    /// The method changes no setting of the application's own grains. It stops the silo cleanly if the host's start fails,
    /// and ahead of <c>HostOptions.ShutdownTimeout</c> if other services hold up the host's stop.
    /// It registers the silo's <see cref="ClusterRules"/> as its <see cref="IRules"/>.
    /// Buckets use the <see cref="TimeProvider"/> of the silo's grains; register a fake one with the key <see cref="TimeProviderNames.Grains"/>.
    /// Rules of the algorithm <c>queue</c> use every registered <see cref="IWorkProcessor"/>.
    /// </remarks>
    /// <param name="silo">The silo.</param>
    /// <param name="configure">Changes the options, or null.</param>
    /// <exception cref="OptionsValidationException">At start: an option is out of range. The exception lists all faults.</exception>
    public static ISiloBuilder AddThrottleGrains(this ISiloBuilder silo, Action<BucketGrainOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(silo);
        var services = silo.Services;
        var options = services.AddOptions<BucketGrainOptions>().ValidateOnStart();
        if (configure is not null)
        {
            options.Configure(configure);
        }

        if (services.Any(service => service.ServiceType == typeof(SiloContext)))
        {
            return silo;
        }

        AddHosting(silo);
        AddServices(services);
        ThrottleClientServices.AddClusterThrottle(services);
        return silo.AddGrainService<SiloAgent>();
    }

    /// <summary>
    /// Makes the cluster a region, which shares the buckets of rules with <c>across-regions</c> with other regions. Call this method on every silo,
    /// with the same region and peers, and register an <see cref="IPeerExchange"/>.
    /// </summary>
    /// <param name="services">The silo's services.</param>
    public static IServiceCollection AddThrottleRegion(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton<IRegionInbox, RegionInbox>();
        return services;
    }

    /// <summary>Fits the grains into the application's silo.</summary>
    private static void AddHosting(ISiloBuilder silo)
    {
        var services = silo.Services;
        services.PostConfigure<TypeManifestOptions>(GrainClasses.AddTo);
        services.PostConfigure<GrainCollectionOptions>(CollectionAges.Fit);
        services.AddSingleton<IGrainPropertiesProvider, CollectionAges>();
        RedisProvider.Adjust(services);
        services.TryAddSingleton<UnsweptStorageNotice>();
        DirectorySetup.AddTo(silo);
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => new SiloSteps(provider));
        GuardedHost.AddTo(services);
        services.TryAddSingleton<ThrottleDirectory>();
        services.AddSingleton<IGrainDirectoryResolver>(provider => provider.GetRequiredService<ThrottleDirectory>());
        services.TryAddSingleton<TwinGuard>();
        services.AddSingleton<IConfigureGrainContextProvider>(provider => provider.GetRequiredService<TwinGuard>());
        services.TryAddSingleton<CallProbe>();
        services.AddSingleton<ICallProbe>(provider => provider.GetRequiredService<CallProbe>());
        services.TryAddSingleton<DeclaredRules>();
        services.TryAddSingleton<DeploymentRound>();
        services.TryAddSingleton<DeploymentWatch>();
        services.TryAddSingleton<FirstRulesCheck>();
        EngineChoice.RemoveLocal<IBucketList>(services);
        EngineChoice.RemoveLocal<IRecentDecisions>(services);
        StartChecks.MarkGrains(services);
        StartChecks.AddAttributes(services);
        RuleWarningLog.AddTo(services);
    }

    private static void AddServices(IServiceCollection services)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<BucketGrainOptions>, BucketGrainOptionsValidator>());
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(provider => new MonotonicClock(
            provider.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains)));
        services.TryAddKeyedSingleton(GrainStorage.StoreKey, (provider, _) => GrainStorage.GetProvider(provider));
        services.AddClusterRules();
        AddUsage(services);
        services.AddOwnership();
        services.TryAddSingleton(CreateOverHosts<SiloContext>);
        services.TryAddSingleton<IOverrideFollowers, OverrideFollowers>();
        services.TryAddSingleton<RuleFileGate>();
        services.TryAddSingleton(provider => ActivatorUtilities.CreateInstance<RuleRollout>(provider, provider.GetService<ContactClock>()?.Time ?? TimeProvider.System));
        services.TryAddSingleton<IStorageProbe, StorageProbe>();
        AddQueues(services);
        services.TryAddSingleton<Presumptions>();
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<Presumptions>());
        services.TryAddSingleton<BucketContext>();
        services.TryAddSingleton<IBucketList, ClusterBucketList>();
        services.TryAddSingleton(provider => new RecordCodec(provider.GetRequiredService<Serializer>(), other: null));
        services.TryAddSingleton<IErasure, ClusterErasure>();
        services.TryAddSingleton<SiloReports>();
        services.TryAddSingleton<INodes>(CreateOverHosts<ClusterNodes>);

        // There is no such service if the silo does not remember decisions.
        services.TryAddSingleton<IRecentDecisions>(provider => provider.GetRequiredService<SiloReports>().Monitor is null
            ? null!
            : ActivatorUtilities.CreateInstance<ClusterRecentDecisions>(provider));
        AddMembership(services);
        AddSnapshots(services);
        AddOutages(services);
        services.TryAddSingleton<IdleBuckets>();
        services.TryAddSingleton<RowSweep>();
        services.TryAddSingleton<LongTail>();
        services.TryAddSingleton<RegionReporter>();
    }

    private static void AddQueues(IServiceCollection services)
    {
        services.TryAddSingleton<QueueMemory>();
        services.TryAddSingleton<QueueContext>();
        services.TryAddSingleton<ParkedQueues>();
        services.TryAddSingleton<QueueClaimWatch>();
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<QueueClaimWatch>());
        WorkLog.AddTo(services);
        services.TryAddSingleton<WorkWaker>();
        services.TryAddSingleton<ProcessorCheck>();
    }

    private static void AddUsage(IServiceCollection services)
    {
        services.TryAddSingleton(CreateInstruments);
        services.TryAddSingleton<IgnoredSettings>();
        services.TryAddSingleton<DirectUsage>();
    }

    /// <summary>Adds what a silo needs to know about the others.</summary>
    private static void AddMembership(IServiceCollection services)
    {
        services.TryAddSingleton<HostMembership>();
        services.TryAddSingleton(provider => new FirstHost(provider.GetRequiredService<HostMembership>(), GrainStorage.Of(provider)));
        services.TryAddSingleton<ClusterLosses>();
        services.TryAddSingleton<SiloAgentReferences>();
        services.TryAddSingleton<Func<SiloAddress, ISiloAgent>>(provider => provider.GetRequiredService<SiloAgentReferences>().Find);
        services.TryAddSingleton(CreateOverHosts<SiloAgents>);
        services.TryAddSingleton<IRuleVersions>(provider => provider.GetRequiredService<SiloAgents>());
        services.TryAddSingleton<FailedStart>();
        services.TryAddSingleton<FaultyStart>();
        GuardedLifecycle.AddTo(services);
        services.TryAddSingleton<SiloLife>();
        services.TryAddSingleton(new SiloFormat(ClusterFormat.Latest));
        services.AddSingleton<IGrainPropertiesProvider>(provider => provider.GetRequiredService<SiloFormat>());
        services.TryAddSingleton(SiloRelease.Own);
        services.AddSingleton<IGrainPropertiesProvider>(provider => provider.GetRequiredService<SiloRelease>());
        services.TryAddSingleton<JoinCheck>();
        services.TryAddSingleton<StorageCheck>();
        services.TryAddSingleton<ClockWatch>();
        services.TryAddSingleton<IMachineClock>(provider => provider.GetRequiredService<ClockWatch>());
        services.TryAddSingleton<HandOver>();
        services.TryAddSingleton<LossWatch>();
        services.TryAddSingleton<ClusterContact>();
        services.TryAddSingleton<IClusterContact>(provider => provider.GetRequiredService<ClusterContact>());
    }

    private static void AddSnapshots(IServiceCollection services)
    {
        services.TryAddSingleton<SiloMemory>();
        services.TryAddSingleton<SnapshotStore>();
        services.TryAddSingleton<LastKnownTime>();
        services.TryAddSingleton<LeftQueues>();
        services.TryAddSingleton<SiloRestore>();
        services.TryAddSingleton<SiloStop>();
    }

    private static void AddOutages(IServiceCollection services)
    {
        services.TryAddSingleton<PeerLinks>();
        services.TryAddSingleton<StoreComparison>();
        services.TryAddSingleton<FaultWatch>();
        services.TryAddSingleton<RuleDetour>();
        services.TryAddSingleton<EarlyGoodbye>();
        services.TryAddSingleton<SiloHealth>();
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<SiloHealth>());
    }

    /// <summary>Creates a service for which the cluster consists of the silos that host Throttle.</summary>
    private static T CreateOverHosts<T>(IServiceProvider services) => ActivatorUtilities.CreateInstance<T>(services, services.GetRequiredService<HostMembership>());

    private static ThrottleInstruments CreateInstruments(IServiceProvider services)
    {
        var instruments = services.GetService<ReplicaState>()?.Instruments ?? new((object?)services.GetService<IMeterFactory>() ?? services);
        var keys = MonitorDemand.KeysOf(services, services.GetRequiredService<IOptions<BucketGrainOptions>>().Value.MonitoredKeys);
        if (keys > 0)
        {
            instruments.Usage.StartMonitor(services.GetRequiredService<MonotonicClock>(), keys);
        }

        return instruments;
    }
}
