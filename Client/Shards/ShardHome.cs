using System.Buffers.Binary;

namespace Throttle.Client.Shards;

/// <summary>Chooses the silo on which a shard belongs, by rendezvous hashing. Silos must agree on the result.</summary>
internal static class ShardHome
{
    /// <param name="shard">The number of the shard.</param>
    /// <param name="silos">At least one silo, in any order.</param>
    public static SiloAddress Of(int shard, SiloAddress[] silos)
    {
        var (home, best) = (silos[0], 0u);
        Span<byte> pair = stackalloc byte[2 * sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(pair, shard);
        foreach (var silo in silos)
        {
            BinaryPrimitives.WriteInt32LittleEndian(pair[sizeof(int)..], silo.GetConsistentHashCode());
            var weight = StableHash.ComputeHash(pair);
            (home, best) = weight >= best ? (silo, weight) : (home, best);
        }

        return home;
    }
}
