using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Metadata;
using Orleans.Storage;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Grains.Stores;

/// <summary>Gives a server or an application's silo a store that can list its records.</summary>
internal static class StoreServices
{
    private const int LeastSilentTicks = 4;

    /// <summary>Adds the storage of the grains, its checks, the sweep, and the list of stored buckets.</summary>
    public static void AddStore(this IServiceCollection services, Func<IServiceProvider, StoreSetup> create)
    {
        services.AddSingleton(create);
        services.AddSingleton(CreateCircuit);
        services.AddSingleton<IRecords>(provider => provider.GetRequiredService<StoreCircuit>());
        services.AddSingleton<IStoreHealth>(provider => provider.GetRequiredService<StoreCircuit>());
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<StoreCircuit>());
        services.AddSingleton<IStoreState>(provider => provider.GetRequiredService<StoreCircuit>());
        services.AddKeyedSingleton<IGrainStorage, RecordStorage>(GrainStorage.StoreKey);
        services.AddSingleton<StartCheck>();
        services.AddSingleton<StoreWatch>();
        services.AddSingleton<BucketWriteBack>();

        services.AddSingleton<StoreRisks>();
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<StoreRisks>());

        services.AddSingleton<UnreadableRecords>();
        services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<UnreadableRecords>());
        services.AddSingleton<IStoredBuckets, StoredBuckets>();
        services.AddSingleton<IGrainPropertiesProvider, SweepingHost>();
        services.AddSingleton<RecordSweep>();
    }

    private static StoreCircuit CreateCircuit(IServiceProvider services)
    {
        var setup = services.GetRequiredService<StoreSetup>();

        // A store that is silent for longer than callers wait is of no use to them.
        var callTimeout = Timeouts.OfCall(services.GetRequiredService<IOptions<ThrottleClientOptions>>().Value.Timeout);
        var patience = Math.Max(LeastSilentTicks, (int)(callTimeout / StoreWatch.TickInterval));
        return new(setup.Records, setup.Name, patience);
    }
}
