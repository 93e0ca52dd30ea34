using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Throttle.Client.Shards;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Places a <see cref="Interfaces.ITokenBucketGrain"/> on the silo of its shard, without an entry in Orleans' grain directory.</summary>
/// <remarks>Only hosts use it. In the manifest, buckets keep Orleans' <see cref="HashBasedPlacement"/>, which silos without Throttle know.</remarks>
internal sealed class BucketPlacement(IServiceProvider services) : PlacementStrategy, IPlacementStrategyResolver, IPlacementDirector
{
    public static readonly GrainType Buckets = ShardCache.Buckets;

    public override bool IsUsingGrainDirectory => false;

    // Orleans creates its placement before the services that call grains.
    private HostedShards Shards => field ??= services.GetRequiredService<OwnedBuckets>().Shards;

    private ShardDirectory Directory => field ??= services.GetRequiredService<ShardDirectory>();

    public bool TryResolvePlacementStrategy(GrainType grainType, GrainProperties? properties, [MaybeNullWhen(false)] out PlacementStrategy result)
    {
        result = grainType.Equals(Buckets) ? this : null;
        return result is not null;
    }

    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        Directory.SearchAsync(Shards.Of(target.GrainIdentity));
}
