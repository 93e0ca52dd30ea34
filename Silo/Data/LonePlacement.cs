using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Throttle.Grains.Ownership;

namespace Throttle.Silo.Data;

/// <summary>The placement of buckets on a silo that no other can join. Their activations skip even the calls to the <see cref="LoneDirectory"/>.</summary>
internal sealed class LonePlacement : PlacementStrategy, IPlacementStrategyResolver, IPlacementDirector
{
    public override bool IsUsingGrainDirectory => false;

    public static void AddTo(IServiceCollection services) =>
        services.AddSingleton<IPlacementStrategyResolver, LonePlacement>().AddKeyedSingleton<IPlacementDirector, LonePlacement>(typeof(LonePlacement));

    public bool TryResolvePlacementStrategy(GrainType grainType, GrainProperties? properties, [MaybeNullWhen(false)] out PlacementStrategy result)
    {
        result = grainType.Equals(BucketPlacement.Buckets) ? this : null;
        return result is not null;
    }

    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        Task.FromResult(context.LocalSilo);
}
