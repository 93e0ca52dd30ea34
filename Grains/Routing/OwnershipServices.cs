using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Runtime.Placement;
using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;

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
        services.TryAddSingleton<BatchAnswers>();
        services.TryAddSingleton<ILocalSilo, BatchRouter>();
        services.TryAddSingleton<Rebalancer>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provider => provider.GetRequiredService<Rebalancer>());
        if (services.LastOrDefault(service => service.ServiceType == typeof(IPlacementDirector) && Equals(service.ServiceKey, typeof(HashBasedPlacement)))
            is { KeyedImplementationType: { } director })
        {
            services.AddKeyedSingleton<IPlacementDirector>(
                typeof(HashBasedPlacement), (provider, _) => new BucketPlacement((IPlacementDirector)ActivatorUtilities.CreateInstance(provider, director)));
        }
    }
}
