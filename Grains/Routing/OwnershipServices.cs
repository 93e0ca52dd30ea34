using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Runtime.GrainDirectory;
using Orleans.Runtime.Placement;
using Throttle.Client.Buckets;
using Throttle.Client.Shards;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Routing;

/// <summary>Registers the services that place, find and move the buckets of a silo.</summary>
internal static class OwnershipServices
{
    public static void AddOwnership(this IServiceCollection services)
    {
        TokenBucketReferences.AddCopiers(services);
        services.TryAddSingleton<BucketRoom>();
        services.TryAddSingleton<OwnedBuckets>();
        services.TryAddSingleton<IOwnedBuckets>(provider => provider.GetRequiredService<OwnedBuckets>());
        services.TryAddSingleton<LateReplies>();
        services.TryAddSingleton<BatchAnswers>();
        services.TryAddSingleton<ILocalSilo, BatchRouter>();
        services.TryAddSingleton<ShardHomes>();
        services.TryAddSingleton<IGrainMover>(provider => provider.GetRequiredService<ShardHomes>());
        services.TryAddSingleton<ShardDirectory>();
        services.AddSingleton<IShardRoutes>(provider => provider.GetRequiredService<ShardDirectory>());
        services.TryAddSingleton<ShardHost>();
        services.TryAddSingleton<ShardOpener>();
        services.TryAddSingleton<ShardSurvey>();
        services.TryAddSingleton<HostSearch>();
        services.TryAddSingleton<Rebalancer>();
        services.TryAddSingleton<RestoredShards>();
        services.TryAddSingleton<UnpackingLimit>();
        services.TryAddSingleton<IGrainDirectoryCache, ShardCache>();
        services.TryAddSingleton<BucketPlacement>();
        services.AddSingleton<IPlacementStrategyResolver>(provider => provider.GetRequiredService<BucketPlacement>());
        services.AddKeyedSingleton<IPlacementDirector>(
            typeof(BucketPlacement), (provider, _) => provider.GetRequiredService<BucketPlacement>());
    }
}
