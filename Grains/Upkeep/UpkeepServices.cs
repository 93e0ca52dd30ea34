using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Upkeep;

/// <summary>Registers the services that work on all data of a silo.</summary>
internal static class UpkeepServices
{
    /// <summary>Adds erasure, and, if <see cref="IRecords"/> is registered, the sweep and the list of stored buckets.</summary>
    public static void AddUpkeep(this IServiceCollection services)
    {
        services.AddSingleton<RecordCodec>().AddSingleton<IErasure, ClusterErasure>();
        if (services.Any(service => service.ServiceType == typeof(IRecords)))
        {
            services.AddSingleton<UnreadableRecords>()
                .AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<UnreadableRecords>())
                .AddSingleton<IStoredBuckets, StoredBuckets>()
                .AddSingleton<ILifecycleParticipant<ISiloLifecycle>, RecordSweep>();
        }
    }
}
