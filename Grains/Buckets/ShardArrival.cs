using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.GrainDirectory;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Shards;

namespace Throttle.Grains.Buckets;

/// <summary>Handles an activation that starts on a silo where its shard is not open. Safe for concurrent use.</summary>
internal sealed class ShardArrival(
    IServiceProvider services, OwnedBuckets owned, ShardDirectory directory, ShardHost host, HandOver handOver, ILocalSiloDetails self)
{
    /// <summary>Waits while the shard opens on this silo.</summary>
    /// <param name="owner">The owner, which has not taken its key.</param>
    /// <param name="sender">The stopping silo that has migrated a bucket in memory to this one, or null.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>False if the activation must end in any case.</returns>
    public async Task<bool> WaitAsync(BucketOwner owner, SiloAddress? sender, CancellationToken cancellationToken)
    {
        var (shard, (ruleId, key)) = (owner.Tenancy.Shard!, owner.Key.Name);

        // The opening waits for the sender's end, and the sender waits for this activation.
        if (sender is not null && owner.Durable.Arrived is { } moved)
        {
            var item = new ShardItem(ruleId, key, moved, Remaining: 0, Ticks.Add(owner.Now, moved.ResetAfterTicks), NeedsGrain: false);
            if (host.TryKeep(shard, item, sender))
            {
                handOver.CountArrival(sender);
            }

            return false;
        }

        await directory.WaitForOpeningAsync(shard, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancellationToken.IsCancellationRequested;
    }

    /// <summary>Removes an entry that Orleans has failed to remove before the key's shard left. It would send each call back here.</summary>
    public void DropStaleEntry(GrainId grain)
    {
        foreach (var resolver in owned.Shards.HasRegisteredKeys ? services.GetServices<IGrainDirectoryResolver>() : [])
        {
            if (resolver.TryResolveGrainDirectory(grain.Type, null!, out var entries))
            {
                entries.Unregister(new() { GrainId = grain, SiloAddress = self.SiloAddress }).Ignore();
                return;
            }
        }
    }
}
