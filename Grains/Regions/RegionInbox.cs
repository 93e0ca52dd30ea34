using Throttle.Core.Failures;
using Throttle.Core.Regions;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Regions;

/// <summary>Passes pages from peers to the cluster's <see cref="IRegionGrain"/>. A peer may send them to any silo.</summary>
internal sealed class RegionInbox(IGrainFactory grains, IPeerExchange exchange, SiloContext context) : IRegionInbox
{
    // The time-out is in real time, because the peer gives up after this time and sends the page again.
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(10));

    public string Region => exchange.Region;

    public async ValueTask<RegionReceipt> ReceiveAsync(RegionPage page, CancellationToken cancellationToken)
    {
        PeerReply reply;
        try
        {
            reply = await grains.GetGrain<IRegionGrain>(IRegionGrain.Key)
                .ReceiveAsync(CountPageWire.From(page), cancellationToken)
                .AsTask()
                .WaitAsync(Patience, context.RealTime, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var failure = context.Failures.Tell(FailureReason.OwnerUnreachable, IRegionGrain.Key, e);
            throw new RegionException($"The region '{Region}' cannot accept counts now: {failure}") { IsPassing = true };
        }

        return reply.ToReceipt();
    }
}
