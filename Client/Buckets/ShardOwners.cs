using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>The silo of each shard, as far as this process knows. Safe for concurrent use.</summary>
/// <remarks>Replies keep it up to date. During a failure there are none, so it then asks the cluster.</remarks>
internal sealed class ShardOwners(IGrainFactory grains, [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task _refreshing = Task.CompletedTask;
    private long? _askedAt;
    private long _road;

    /// <summary>A <see cref="BucketReply.Owner"/> for each shard; 0 if it is not known.</summary>
    public int[] Silos { get; } = new int[ShardNumber.Count];

    /// <summary>Asks the cluster, at most once a second. It never throws.</summary>
    public Task RefreshAsync()
    {
        lock (_gate)
        {
            if (_askedAt is not { } askedAt || time.GetElapsedTime(askedAt) >= Interval)
            {
                _askedAt = time.GetTimestamp();
                _refreshing = AskAsync();
            }

            return _refreshing;
        }
    }

    private async Task AskAsync()
    {
        try
        {
            var asking = grains.GetBatchGrain(Volatile.Read(ref _road)).AsReference<IShardOwnersGrain>().GetOwnersAsync();
            var owners = await asking.WaitAsync(Timeouts.OfStep(Interval, time), time).ConfigureAwait(false);
            for (var shard = 0; shard < owners.Length; shard++)
            {
                if (owners[shard] != 0)
                {
                    Volatile.Write(ref Silos[shard], owners[shard]);
                }
            }
        }
        catch (Exception)
        {
            // A client reaches another grain through another silo.
            Interlocked.Increment(ref _road);
        }
    }
}
