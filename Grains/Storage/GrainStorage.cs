using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Throttle.Grains.Storage;

/// <summary>Finds the storage of Throttle's grains among a silo's services.</summary>
internal static class GrainStorage
{
    /// <summary>
    /// The key of the storage that the grains use. A store with <see cref="IRecords"/> cannot take the name
    /// <see cref="ThrottleProviders.Storage"/>, because the application may keep that provider, which Orleans looks up to start it.
    /// </summary>
    public const string StoreKey = "throttle-records";

    public static IGrainStorage Of(IServiceProvider services) =>
        services.GetKeyedService<IGrainStorage>(StoreKey) ?? GetProvider(services);

    /// <summary>Returns the application's provider.</summary>
    /// <exception cref="InvalidOperationException">The silo has none.</exception>
    public static IGrainStorage GetProvider(IServiceProvider services) =>
        services.GetKeyedService<IGrainStorage>(ThrottleProviders.Storage)
        ?? throw new InvalidOperationException(
            "The silo has no grain storage named 'throttle', which Throttle's grains need for rules and buckets; add it, "
            + "for example with AddMemoryGrainStorage(\"throttle\") or AddThrottleRedisStorage(…).");

    /// <summary>Whether the storage ends with the cluster. Orleans' memory storage consists of grains.</summary>
    public static bool IsInMemory(IServiceProvider services) => Of(services).GetType().FullName == "Orleans.Storage.MemoryGrainStorage";
}
