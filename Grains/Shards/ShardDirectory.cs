using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>
/// Knows the silo of each shard, from the openings that ask this silo and from the shards' grains. A wrong entry only costs a hop, because a bucket
/// starts only where its shard is open. Safe for concurrent use.
/// </summary>
internal sealed class ShardDirectory(
    OwnedBuckets owned,
    IGrainFactory grains,
    IClusterMembershipService membership,
    ILocalSiloDetails self,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time)
{
    private const int FirstPauseMilliseconds = 2;
    private const int MostDoublings = 7;

    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(30);

    // A lost message must not hold up all callers of a shard for the time-out of a grain call.
    private readonly CallDeadlines _deadlines = new(TimeSpan.FromSeconds(1), time);
    private readonly SiloAddress?[] _hosts = new SiloAddress[ShardNumber.Count];
    private readonly Task?[] _locating = new Task[ShardNumber.Count];

    /// <summary>Returns the active silo on which a shard is open or opening; null if that is not known.</summary>
    public SiloAddress? Find(Shard shard)
    {
        if (shard.State == ShardState.Open)
        {
            return self.SiloAddress;
        }

        var host = shard.Grain is not null ? self.SiloAddress : _hosts[shard.Number] is { } known && !known.Equals(self.SiloAddress) ? known : null;
        return host is not null && membership.CurrentSnapshot.GetSiloStatus(host) == SiloStatus.Active ? host : null;
    }

    /// <summary>Whether this silo has ever heard of the shard's silo.</summary>
    public bool WasFound(Shard shard) => _hosts[shard.Number] is not null;

    public void Learn(int shard, SiloAddress host) => _hosts[shard] = host;

    /// <summary>Asks the shard's grain, which opens the shard if necessary. Concurrent callers share the call, and it never throws.</summary>
    public Task LocateAsync(Shard shard)
    {
        var located = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _locating[shard.Number], located.Task, null) is { } running)
        {
            return running;
        }

        AskAsync(shard, located).Ignore();
        return located.Task;
    }

    /// <summary>Like <see cref="Find"/>, but asks until the silo is known.</summary>
    /// <exception cref="SiloUnavailableException">No silo has taken the shard in time.</exception>
    public async Task<SiloAddress> SearchAsync(Shard shard)
    {
        var began = time.GetTimestamp();
        for (var failed = 0; ; failed++)
        {
            if (Find(shard) is { } host)
            {
                return host;
            }

            if (!owned.IsOpen || time.GetElapsedTime(began) > LongestSearch)
            {
                throw new SiloUnavailableException(CallFailures.NotTheOwner);
            }

            await (failed % 2 == 0 ? LocateAsync(shard) : PauseAsync((failed + 1) / 2, CancellationToken.None)).ConfigureAwait(false);
        }
    }

    /// <summary>Waits while the shard opens on this silo. If it does not, the call that has come here shows that some silo's entry is wrong.</summary>
    public async Task WaitForOpeningAsync(Shard shard, CancellationToken cancellationToken)
    {
        if (shard is { State: ShardState.Closed, Grain: null })
        {
            await LocateAsync(shard).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        for (var changed = shard.Changed; shard is { State: ShardState.Closed, Grain: not null }; changed = shard.Changed)
        {
            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits before the next attempt, from 2 ms after the first failure to a quarter of a second.</summary>
    public Task PauseAsync(int failed, CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromMilliseconds(FirstPauseMilliseconds << Math.Min(failed - 1, MostDoublings)), time, cancellationToken);

    private async Task AskAsync(Shard shard, TaskCompletionSource located)
    {
        var asking = LearnFromGrainAsync(shard);
        asking.Ignore();
        await asking.WaitAsync(_deadlines.Next(CancellationToken.None).Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Volatile.Write(ref _locating[shard.Number], null);
        located.SetResult();
    }

    private async Task LearnFromGrainAsync(Shard shard)
    {
        // The call is for all keys of the shard, and must not take one caller's placement hint.
        RequestContext.Clear();
        var before = _hosts[shard.Number];
        var host = await grains.GetGrain<IShardGrain>(shard.Number).LocateAsync(isByKey: false).ConfigureAwait(false);

        // An opening that has asked this silo meanwhile is newer than the answer.
        Interlocked.CompareExchange(ref _hosts[shard.Number], host, before);
    }
}
