using Orleans.Concurrency;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Client.Shards;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Routing;

/// <inheritdoc cref="IBatchGrain"/>
[GrainType("throttle-batch")]
[StatelessWorker]
[Reentrant]
internal sealed class BatchGrain(
    IGrainContext grainContext, ILocalSilo router, SiloAgents agents, HostMembership hosts, IShardRoutes routes, ClusterCircuit cluster,
    ILocalSiloDetails self) : IGrainBase, IBatchGrain, ILateReplyGrain, IShardOwnersGrain
{
    public IGrainContext GrainContext { get; } = grainContext;

    public ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return router.AskEachAsync(batch, patience);
    }

    public Task<BucketReply> GetLateReplyAsync(int silo, Guid id) => router.GetLateReplyAsync(silo, id);

    public Task<int[]> GetOwnersAsync()
    {
        var owners = Enumerable.Range(0, ShardNumber.Count).Select(shard => routes.Find(shard)?.GetConsistentHashCode() ?? 0);
        return Task.FromResult(owners.ToArray());
    }

    public async ValueTask<bool> IsSilentAsync(int owner, CancellationToken cancellationToken = default)
    {
        var silo = Array.Find(agents.ActiveSilos, silo => silo.GetConsistentHashCode() == owner);
        if (silo is null)
        {
            // Orleans still sends calls for queues there.
            return hosts.Departed.Any(departed => departed.GetConsistentHashCode() == owner);
        }

        if (silo.Equals(self.SiloAddress))
        {
            return cluster.IsOpen;
        }

        var answers = await agents.AskAsync<long?>([silo], async agent => await agent.GetRulesVersionAsync(), CancellationToken.None);

        // The cluster may have replaced the silo in the meantime.
        return answers[0] is null && agents.ActiveSilos.Contains(silo);
    }
}
