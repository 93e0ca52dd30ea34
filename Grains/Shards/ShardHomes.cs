using System.Collections.Immutable;
using Orleans.Runtime.Placement;
using Throttle.Client.Shards;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Shards;

/// <summary>
/// Chooses the silo on which a shard belongs, by rendezvous hashing. A new silo takes an even share of the shards, and no others move. Safe for
/// concurrent use.
/// </summary>
internal sealed class ShardHomes(SiloAgents agents, PeerLinks links, ILocalSiloDetails self) : IGrainMover
{
    private ImmutableHashSet<SiloAddress> _stopping = [];

    /// <summary>The active hosts that have not announced their stop.</summary>
    public SiloAddress[] Staying => WithoutStopping(agents.ActiveSilos);

    /// <summary>Those of the <see cref="Staying"/> hosts that this silo can hand anything to.</summary>
    public SiloAddress[] Successors => [.. Staying.Except(links.Unreachable)];

    /// <summary>Returns the home of a shard; null if no host is active. A stopping one is chosen only if all stop.</summary>
    public SiloAddress? Find(int shard)
    {
        if (Volatile.Read(ref _stopping).Contains(self.SiloAddress) && Successors is { Length: > 0 } successors)
        {
            return ShardHome.Of(shard, successors);
        }

        var silos = Staying is { Length: > 0 } staying ? staying : agents.ActiveSilos;
        return silos.Length > 0 ? ShardHome.Of(shard, silos) : null;
    }

    public void MoveAway(IGrainBase grain)
    {
        if (Successors is not { Length: > 0 } successors)
        {
            grain.MigrateOnIdle();
            return;
        }

        var hash = (int)(grain.GrainContext.GrainId.GetUniformHashCode() & int.MaxValue);
        grain.GrainContext.Migrate(new() { [IPlacementDirector.PlacementHintKey] = successors[hash % successors.Length] });
    }

    /// <summary>Gives a silo no more shards, because it is about to stop.</summary>
    public void Exclude(SiloAddress silo) => ImmutableInterlocked.Update(ref _stopping, stopping => stopping.Intersect(agents.ActiveSilos).Add(silo));

    private SiloAddress[] WithoutStopping(SiloAddress[] silos) =>
        Volatile.Read(ref _stopping) is { IsEmpty: false } stopping ? Array.FindAll(silos, silo => !stopping.Contains(silo)) : silos;
}
