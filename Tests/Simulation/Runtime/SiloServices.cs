using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Orleans.Runtime.GrainDirectory;
using Orleans.Storage;
using Orleans.Timers;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Membership;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>Registers Throttle's services by its own methods, and the parts of Orleans that they use by the simulated ones.</summary>
internal static class SiloServices
{
    /// <summary>Creates the services of a silo.</summary>
    public static ServiceProvider Create(Silo silo)
    {
        var services = Common(silo);
        AddRuntime(services, silo);
        if (silo.Cluster.IsOfServers)
        {
            services.AddSingleton<IServerSteps>(new ServerSteps(silo));
        }

        services.AddSingleton<IWorkProcessor>(new Worker(silo));
        if (silo.Cluster.Regions.Length > 0)
        {
            RegionPeers.AddTo(services, silo).AddThrottleRegion();
        }

        new Builder(services).AddThrottleGrains(options => Configure(options, silo));
        services.AddSingleton(Wire.Serializer);

        // Only buckets are cached, and only by their shards.
        services.Configure<GrainDirectoryOptions>(options => options.CacheSize = 0);

        // The default of the server.
        services.Configure<ClusterMembershipOptions>(options => options.DetectLossesWithin(TimeSpan.FromSeconds(15)));

        // Orleans' own parts of the silo are simulated.
        foreach (var part in services.Where(IsPartOfOrleans).ToArray())
        {
            services.Remove(part);
        }

        services.AddThrottleClient(options => Configure(options, silo));
        if (silo.Cluster.HasPlainCache)
        {
            services.RemoveAll<IGrainDirectoryCache>();
        }

        return services.BuildServiceProvider();
    }

    /// <summary>Creates the services of a program beside the cluster.</summary>
    public static ServiceProvider Create(ClientProgram program) =>
        Common(program).AddThrottleClient(options => Configure(options, program)).BuildServiceProvider();

    private static void AddRuntime(IServiceCollection services, Silo silo)
    {
        var grains = new GrainRuntime(silo);
        services.AddSingleton<IGrainRuntime>(grains).AddSingleton<ITimerRegistry>(grains);
        services.AddSingleton<IGrainContextAccessor>(silo);
        services.AddSingleton<ILocalSiloDetails>(new SiloDetails(silo));
        services.AddSingleton<IClusterMembershipService>(_ => silo.Members);
        services.AddSingleton<IMembershipTable>(new MembershipTable(silo));
        services.AddSingleton(new ContactClock(silo.Clock));
        services.AddKeyedSingleton<IGrainStorage>("throttle", new NodeStorage(silo));
        services.AddSingleton<Func<SiloAddress, ISiloAgent>>(address => silo.Grains.GetGrain<ISiloAgent>(AgentOf(address)));
        services.AddSingleton<ISiloAgent, Agent>();
    }

    private static bool IsPartOfOrleans(ServiceDescriptor service) =>
        service.ServiceType == typeof(ILifecycleParticipant<ISiloLifecycle>)
        && service.ImplementationFactory?.Method.Module.Assembly != typeof(BucketGrainOptions).Assembly;

    private static GrainId AgentOf(SiloAddress address) => SystemTargetGrainId.Create(SystemTargetGrainId.CreateGrainType("agent"), address).GrainId;

    private static void Configure(BucketGrainOptions options, Silo silo)
    {
        options.FirstRules = silo.Cluster.FirstRules;
        options.FlushInterval = TimeSpan.FromSeconds(1);
        options.JitterSeed = (int)(Fate.Mix(3, silo.Name) >> 33);
        options.BatchPermits = silo.Cluster.BatchPermits;
        options.MaxQueuedBytes = silo.Cluster.MaxQueuedBytes ?? int.MaxValue;
        options.IsStoreSwept = silo.Cluster.IsOfServers;
        options.AreRowsLight = silo.Cluster.IsOfServers;
        options.FailClosedSpaces = silo.Cluster.InlineOnError == OnError.Deny ? [Stories.RuleChoice.InCalls] : [];
        options.OpensUnusedShards = silo.Cluster.OpensUnusedShards;
        options.AskDirectly = !silo.Cluster.IsByMessage;
        if (silo.Cluster.Mode != SiloMode.Awake)
        {
            var fate = silo.Cluster.Timeline.Fate;
            (options.FewActivations, options.LongTail) = (0, silo.Cluster.Mode == SiloMode.LongTail);
            options.IdleTime = TimeSpan.FromMilliseconds(fate.Happens("idle at once", 500) ? 5 : fate.Between("idle time", 5, 2_000));
        }
    }

    private static void Configure(ThrottleClientOptions options, Node node)
    {
        options.JitterSeed = (int)(Fate.Mix(1, node.Name) >> 33);
        options.IsSingleThreaded = true;
        options.MaxPrefetch = node.Cluster.IsByMessage ? 0 : options.MaxPrefetch;
    }

    private static ServiceCollection Common(Node node)
    {
        var services = new ServiceCollection();
        services.AddLogging().AddOptions().AddMetrics();
        services.AddSingleton<TimeProvider>(node.Clock);
        services.AddKeyedSingleton<TimeProvider>(KeyedService.AnyKey, node.Clock);
        services.AddSingleton<IGrainFactory>(node.Grains);
        services.AddOptions<ClusterRulesOptions>().Configure(rules => rules.JitterSeed = (int)(Fate.Mix(2, node.Name) >> 33));
        return services;
    }

    private sealed class Builder(IServiceCollection services) : ISiloBuilder
    {
        public IServiceCollection Services { get; } = services;

        public IConfiguration Configuration { get; } = new ConfigurationBuilder().Build();
    }
}
