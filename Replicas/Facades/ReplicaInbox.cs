using Throttle.Core.Regions;

namespace Throttle.Replicas;

/// <summary>Passes the counts of other regions to a replica's cluster.</summary>
internal sealed class ReplicaInbox(Replica replica, IPeerExchange peers) : IRegionInbox
{
    public string Region => peers.Region;

    public ValueTask<RegionReceipt> ReceiveAsync(RegionPage page, CancellationToken cancellationToken)
    {
        return replica.Silo?.Find<IRegionInbox>() is { } inbox
            ? inbox.ReceiveAsync(page, cancellationToken)
            : throw new RegionException($"The region '{Region}' cannot accept counts now: this replica is alone.") { IsPassing = true };
    }
}
