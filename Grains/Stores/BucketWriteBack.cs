using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Stores;

/// <summary>Writes the stored buckets in this silo's memory again, when the store may have lost writes. Safe for concurrent use.</summary>
/// <remarks>Such a write replaces an older or missing record, and never a newer one.</remarks>
internal sealed class BucketWriteBack(SiloContext silo, OwnedBuckets owned, ILogger<BucketWriteBack> log) : IDisposable
{
    private const int AtOnce = 64;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(10);

    private readonly BackgroundLoops _loops = new(silo.RealTime, log, silo.Draining);
    private readonly TokenBucketReferences _references = new(silo.Grains);
    private bool _isWanted;
    private bool _hasFailed;

    public void Start() => _loops.Repeat("The restoring of lost records", () => _hasFailed ? PauseAfterFailure : Pause, WriteAllAsync);

    public void Dispose() => _loops.Dispose();

    /// <summary>Asks for one more pass over all buckets.</summary>
    public void Request() => Volatile.Write(ref _isWanted, true);

    /// <summary>Runs the pass that was asked for, if any. A failure asks for another one.</summary>
    public async Task WriteAllAsync()
    {
        _hasFailed = false;
        if (!Interlocked.Exchange(ref _isWanted, false))
        {
            return;
        }

        foreach (var some in ListStored().Chunk(AtOnce))
        {
            var writes = Task.WhenAll(some.Select(key => _references.Create(key).AsReference<IWriteBackGrain>().WriteBackAsync()));
            await ((Task)writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _loops.Stopping.ThrowIfCancellationRequested();
            _hasFailed |= !writes.IsCompletedSuccessfully || (await writes.ConfigureAwait(false)).Contains(false);
        }

        if (_hasFailed)
        {
            Request();
        }
    }

    private IEnumerable<string> ListStored() =>
        from table in owned.ShardedTables
        from entry in table.Entries
        where entry.Value.HasRecord
        select BucketGrainKey.Of(table.Owner, entry.Key);
}
