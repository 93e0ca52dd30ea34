using Orleans.Concurrency;
using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Routing;

/// <inheritdoc cref="IBatchGrain"/>
[GrainType("throttle-batch")]
[StatelessWorker]
[Reentrant]
internal sealed class BatchGrain(IGrainContext grainContext, ILocalSilo router, SiloAgents agents, ILocalSiloDetails self)
    : IGrainBase, IBatchGrain, ILateReplyGrain
{
    public IGrainContext GrainContext { get; } = grainContext;

    public ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return router.AskEachAsync(batch, patience);
    }

    public Task<BucketReply> GetLateReplyAsync(int silo, Guid id) => router.GetLateReplyAsync(silo, id);

    public async ValueTask<bool> IsSilentAsync(int owner, CancellationToken cancellationToken = default)
    {
        var silo = Array.Find(agents.ActiveSilos, silo => silo.GetConsistentHashCode() == owner);
        if (silo is null || silo.Equals(self.SiloAddress))
        {
            return false;
        }

        var answers = await agents.AskAsync<long?>([silo], async agent => await agent.GetRulesVersionAsync(), CancellationToken.None);

        // The cluster may have replaced the silo in the meantime.
        return answers[0] is null && agents.ActiveSilos.Contains(silo);
    }
}
