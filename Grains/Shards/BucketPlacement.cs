using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Places a <see cref="Interfaces.ITokenBucketGrain"/> on the silo of its shard, without an entry in Orleans' grain directory.</summary>
/// <remarks>
/// <para>Only hosts use it. In the manifest, buckets keep Orleans' <see cref="HashBasedPlacement"/>, which older silos and those without Throttle know.</para>
/// <para>A grain directory of our own could not pass keys on to Orleans' during an upgrade. That one recovers its entries after a crash, but only for
/// grains that name it as their directory. So buckets keep it, and this strategy tells Orleans for each activation whether to register it.</para>
/// </remarks>
internal sealed class BucketPlacement(IServiceProvider services) : PlacementStrategy, IPlacementStrategyResolver, IPlacementDirector
{
    public static readonly GrainType Buckets = GrainType.Create("throttle-token-bucket");

    /// <summary>Orleans reads this once before the first bucket exists, and then on the scheduler of each activation, at its start and its end.</summary>
    public override bool IsUsingGrainDirectory => Current.GrainContext is not { } grain || UsesDirectory(grain.Address);

    // Orleans creates its placement before the services that call grains.
    private IGrainContextAccessor Current => field ??= services.GetRequiredService<IGrainContextAccessor>();

    private HostedShards Shards => field ??= services.GetRequiredService<OwnedBuckets>().Shards;

    private ShardDirectory Directory => field ??= services.GetRequiredService<ShardDirectory>();

    private ShardHomes Homes => field ??= services.GetRequiredService<ShardHomes>();

    /// <summary>Whether an activation has an entry in Orleans' grain directory, or must get one.</summary>
    public bool UsesDirectory(GrainAddress activation) =>
        !activation.GrainId.Type.Equals(Buckets)
        || activation.MembershipVersion != MembershipVersion.MinValue
        || (Shards.HasRegisteredKeys && Shards.Of(activation.GrainId).State == ShardState.ByKey);

    public bool TryResolvePlacementStrategy(GrainType grainType, GrainProperties? properties, [MaybeNullWhen(false)] out PlacementStrategy result)
    {
        result = grainType.Equals(Buckets) ? this : null;
        return result is not null;
    }

    public async Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var shard = Shards.Of(target.GrainIdentity);
        return await Directory.SearchAsync(shard).ConfigureAwait(false) ?? Homes.Choose(shard.Number, target, context);
    }
}
