using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;

namespace Throttle.Grains.Shards;

/// <summary>Places the grain of a shard on its home.</summary>
internal sealed class ShardPlacement(IServiceProvider services) : PlacementStrategy, IPlacementStrategyResolver, IPlacementDirector
{
    public static readonly GrainType Shards = GrainType.Create("throttle-shard");

    // Orleans creates its placement before the services that call grains.
    private ShardHomes Homes => field ??= services.GetRequiredService<ShardHomes>();

    public bool TryResolvePlacementStrategy(GrainType grainType, GrainProperties? properties, [MaybeNullWhen(false)] out PlacementStrategy result)
    {
        result = grainType.Equals(Shards) ? this : null;
        return result is not null;
    }

    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        Task.FromResult(Homes.Choose((int)target.GrainIdentity.GetIntegerKey(), target, context));
}
