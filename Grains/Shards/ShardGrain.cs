using Orleans.Placement;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <inheritdoc cref="IShardGrain"/>
/// <remarks>It has no state and never migrates, because Orleans drops the state of a migration that fails. Each activation collects the buckets.</remarks>
[GrainType("throttle-shard")]
[Immovable]
internal sealed class ShardGrain(IGrainContext grainContext, SiloContext silo, OwnedBuckets owned, ShardOpener opener, ILocalSiloDetails self)
    : IGrainBase, IShardGrain, IDisposable
{
    // Without an activation, a stale entry in another silo's cache could move the shard.
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);

    private readonly Shard _shard = owned.Shards[(int)grainContext.GrainId.GetIntegerKey()];
    private Task _opening = Task.CompletedTask;

    public IGrainContext GrainContext => grainContext;

    public Task OnActivateAsync(CancellationToken token)
    {
        silo.Runtime.DelayDeactivation(grainContext, Lifetime);
        _shard.Begin(grainContext);
        _opening = _shard.State == ShardState.Open ? Task.CompletedTask : opener.OpenAsync([_shard], grainContext);
        return Task.CompletedTask;
    }

    public Task<SiloAddress?> LocateAsync(bool isByKey)
    {
        if (isByKey && _opening.IsCompleted)
        {
            _opening = opener.OpenAsync([_shard], grainContext);
        }

        return Task.FromResult<SiloAddress?>(self.SiloAddress);
    }

    public Task OnDeactivateAsync(DeactivationReason reason, CancellationToken token)
    {
        Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Orleans calls only this if the activation ends during its start.</summary>
    public void Dispose() => _shard.End(grainContext);
}
