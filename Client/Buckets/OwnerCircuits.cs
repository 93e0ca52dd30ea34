using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// The circuit breakers for the silos that own buckets. After a call to a bucket has failed, the cluster is asked whether the bucket's silo answers
/// at all. While it does not, further calls to its buckets fail at once. A single question at a time finds out when it answers again, or when the
/// cluster has given its buckets to others.
/// </summary>
/// <remarks>A bucket that fails alone, for example because storage does not answer, opens no circuit.</remarks>
internal sealed partial class OwnerCircuits(
    IGrainFactory grains, ShardOwners owners, [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time,
    ILogger<OwnerCircuits> log,
    IClusterManifestProvider? manifests = null) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // The grain asks the silo for a second at most.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PatienceWithBucket = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<int, bool> _suspected = new();
    private readonly Lock _gate = new();
    private int[] _open = [];
    private int _road;
    private volatile bool _isDisposed;

    /// <summary>The number of silos that do not answer.</summary>
    public int OpenCount => Volatile.Read(ref _open).Length;

    /// <summary>Whether calls to the buckets of a silo fail at once.</summary>
    /// <param name="owner">The <see cref="KnownBucket.Owner"/>.</param>
    public bool IsOpen(int owner) => Volatile.Read(ref _open) is { Length: > 0 } open && Array.IndexOf(open, owner) >= 0;

    /// <summary>Finds out whether a silo still answers, because a call to one of its buckets has failed.</summary>
    /// <param name="owner">As in <see cref="IsOpen"/>.</param>
    public void Suspect(int owner)
    {
        if (owner != 0 && !_isDisposed && _suspected.TryAdd(owner, true))
        {
            _ = WatchAsync(owner);
        }
    }

    /// <summary>The same for the silo of a bucket, which this process may have to look up.</summary>
    public void Suspect(KnownBucket bucket)
    {
        if (bucket is { Owner: 0, LacksShard: false })
        {
            _ = LookUpAndSuspectAsync(bucket);
        }
        else
        {
            Suspect(bucket.Owner);
        }
    }

    /// <summary>
    /// Whether a bucket without a known silo depends on a silent one. That silo may have a queue or its entry in the grain
    /// directory, or hold up the opening of a shard. A short call that needs no storage finds it out.
    /// </summary>
    public async Task<bool> IsAwayAsync(IBucketGrain bucket)
    {
        Task calling = bucket.LeaveAsync(Guid.Empty, CancellationToken.None).AsTask();
        calling.Ignore();
        await calling.WaitAsync(Timeouts.OfStep(PatienceWithBucket, time), time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !calling.IsCompletedSuccessfully;
    }

    public void Dispose() => _isDisposed = true;

    private async Task LookUpAndSuspectAsync(KnownBucket bucket)
    {
        await owners.RefreshAsync().ConfigureAwait(false);
        Suspect(bucket.Owner);
    }

    private async Task WatchAsync(int owner)
    {
        var address = manifests?.Current.Silos.Keys.FirstOrDefault(silo => silo.GetConsistentHashCode() == owner);
        var name = address?.ToString() ?? $"{owner:x8}";
        while (!_isDisposed && await IsSilentAsync(owner).ConfigureAwait(false))
        {
            // New keys then fail at once, too, and shards that have moved no longer do.
            await owners.RefreshAsync().ConfigureAwait(false);
            if (!IsOpen(owner))
            {
                Change(open => [.. open, owner]);
                LogOpened(log, name);
            }

            await Task.Delay(Pause, time).ConfigureAwait(false);
        }

        if (IsOpen(owner))
        {
            Change(open => [.. open.Where(other => other != owner)]);
            LogClosed(log, name);
        }

        _suspected.TryRemove(owner, out _);
    }

    /// <returns>Whether the silo certainly does not answer. Without a certain answer, calls must not fail at once.</returns>
    private async Task<bool> IsSilentAsync(int owner)
    {
        try
        {
            return await grains.GetBatchGrain(Volatile.Read(ref _road)).IsSilentAsync(owner, CancellationToken.None)
                .AsTask().WaitAsync(Timeouts.OfStep(Patience, time), time).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // A client reaches another grain through another silo.
            Interlocked.Increment(ref _road);
            return false;
        }
    }

    private void Change(Func<int[], int[]> change)
    {
        lock (_gate)
        {
            Volatile.Write(ref _open, change(_open));
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "A silo does not answer ({Owner}). Until it does, or the cluster replaces it, on-error decides at once about calls to its buckets")]
    private static partial void LogOpened(ILogger log, string owner);

    [LoggerMessage(2, LogLevel.Information, "Calls to the buckets of silo {Owner} are sent again")]
    private static partial void LogClosed(ILogger log, string owner);
}
