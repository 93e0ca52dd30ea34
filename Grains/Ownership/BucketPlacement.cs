using System.Buffers.Binary;
using Orleans.Runtime.Placement;

namespace Throttle.Grains.Ownership;

/// <summary>
/// Places a bucket by rendezvous hashing of its client key. All buckets of a client share a silo, and a new silo takes an even share of the keys
/// while no others move.
/// </summary>
/// <remarks>
/// The grain keeps Orleans' <see cref="HashBasedPlacement"/> as its strategy, which older silos and those without Throttle know, too. If they
/// choose another silo, the grain directory still allows one activation only.
/// </remarks>
/// <param name="others">Places all other grains of that strategy.</param>
internal sealed class BucketPlacement(IPlacementDirector others) : IPlacementDirector
{
    public static readonly GrainType Buckets = GrainType.Create("throttle-token-bucket");

    /// <summary>Returns the silo on which a bucket belongs.</summary>
    /// <param name="owner">The rule or the space. It counts only for the single bucket of a rule without a key.</param>
    /// <param name="key">The client key.</param>
    /// <param name="silos">At least one silo, in any order.</param>
    public static SiloAddress HomeOf(string owner, string key, SiloAddress[] silos)
    {
        var (home, best) = (silos[0], 0u);
        Span<byte> pair = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteUInt32LittleEndian(pair, StableHash.ComputeHash(key.Length > 0 ? key : owner));
        foreach (var silo in silos)
        {
            BinaryPrimitives.WriteInt32LittleEndian(pair[sizeof(int)..], silo.GetConsistentHashCode());
            var weight = StableHash.ComputeHash(pair);
            (home, best) = weight >= best ? (silo, weight) : (home, best);
        }

        return home;
    }

    /// <summary>Returns the silo on which a grain belongs; null if it is no <see cref="Interfaces.ITokenBucketGrain"/>.</summary>
    public static SiloAddress? HomeOf(GrainId grain, SiloAddress[] silos) =>
        !grain.Type.Equals(Buckets) ? null
        : silos.Length > 1 && $"{grain.Key}".Split('/', 2) is [var owner, var key] ? HomeOf(owner, key, silos)
        : silos[0];

    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        if (!target.GrainIdentity.Type.Equals(Buckets))
        {
            return others.OnAddActivation(strategy, target, context);
        }

        var silos = context.GetCompatibleSilos(target);
        return Task.FromResult(IPlacementDirector.GetPlacementHint(target.RequestContextData, silos) ?? HomeOf(target.GrainIdentity, silos)!);
    }
}
