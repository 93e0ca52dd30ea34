using Orleans.Storage;
using Throttle.Core.Time;

namespace Throttle.Grains.Storage;

/// <summary>Repeats the storage operations of a start or a stop, which have no caller that could. Safe for concurrent use.</summary>
internal sealed class PatientStorage(SiloContext silo)
{
    // The pauses between these add up to about 6 s.
    private const int MostFailures = 8;

    // Each conflict means that another silo has succeeded.
    private const int MostConflicts = 1000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Reads a record; null if it is missing or damaged.</summary>
    public Task<T?> ReadAsync<T>(RecordName name, CancellationToken cancellationToken)
        where T : class, new() => RepeatAsync(attempt => ReadOnceAsync<T>(name, attempt), cancellationToken);

    /// <summary>Makes one attempt of <see cref="ReadAsync"/>.</summary>
    public Task<T?> ReadOnceAsync<T>(RecordName name, CancellationToken cancellationToken)
        where T : class, new() => StoreOf<T>(name).ReadIfIntactAsync().WaitAsync(cancellationToken);

    /// <summary>Replaces a record by a function of itself, and returns the result. A damaged record counts as missing.</summary>
    /// <param name="name">The record.</param>
    /// <param name="change">Returns its argument to keep the record, or null to delete it. It may get its own result, after a lost answer.</param>
    /// <param name="cancellationToken">Ends the attempts.</param>
    public async Task<T?> ChangeAsync<T>(RecordName name, Func<T?, T?> change, CancellationToken cancellationToken)
        where T : class, new()
    {
        return await RepeatAsync(ChangeOnceAsync, cancellationToken).ConfigureAwait(false);

        async Task<T?> ChangeOnceAsync(CancellationToken attempt)
        {
            var store = StoreOf<T>(name);
            var before = await store.ReadIfIntactAsync().WaitAsync(attempt).ConfigureAwait(false);
            var after = change(before);
            if (after is null)
            {
                await store.ClearAsync().WaitAsync(attempt).ConfigureAwait(false);
            }
            else if (!ReferenceEquals(after, before))
            {
                await store.WriteAsync(after).WaitAsync(attempt).ConfigureAwait(false);
            }

            return after;
        }
    }

    /// <summary>
    /// Runs an operation until it succeeds, or throws its last failure. The operation gets a token that ends one attempt.
    /// </summary>
    public async Task<T> RepeatAsync<T>(Func<CancellationToken, Task<T>> operation, CancellationToken cancellationToken)
    {
        var failures = 0;
        for (var attempt = 1; ; attempt++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var late = new CancellationTokenSource(Timeouts.OfStep(2 * silo.Options.StorageTimeout, silo.RealTime), silo.RealTime);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
            try
            {
                return await operation(either.Token).ConfigureAwait(false);
            }
            catch (InconsistentStateException) when (attempt < MostConflicts)
            {
                continue;
            }
            catch (Exception) when (failures + 1 < MostFailures)
            {
                await Task.Delay(FirstPause * (1 << failures), silo.RealTime, cancellationToken).ConfigureAwait(false);
                failures++;
            }
        }
    }

    private RecordStore<T> StoreOf<T>(RecordName name)
        where T : class, new() => new(silo.Storage, name.State, name.GrainId, static (_, _) => false);
}
