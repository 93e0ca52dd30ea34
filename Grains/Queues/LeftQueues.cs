using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>The queues in memory that no silo takes over at a stop. Safe for concurrent use.</summary>
/// <remarks>
/// They get the records of a persisted queue, so the index, erasure and backups know them. The next owner takes the records to memory, and
/// deletes them.
/// </remarks>
internal sealed partial class LeftQueues(SiloContext silo)
{
    private const int AtOnce = 256;

    private readonly ConcurrentQueue<LeftQueue> _queues = [];
    private readonly PatientStorage _storage = new(silo);

    public bool IsEmpty => _queues.IsEmpty;

    /// <param name="grain">The grain, whose activation has ended.</param>
    /// <param name="bucket">Its bucket; null if that is full or stored.</param>
    /// <param name="work">Its work; null if there is none in memory.</param>
    public void Add(GrainId grain, MovedBucket? bucket, WorkQueue? work) => _queues.Enqueue(new(grain, bucket, work));

    public async Task StoreAsync(CancellationToken cancellationToken)
    {
        // No grain can start any more, so this writes the records of the index itself.
        var parts = _queues.Select(queue => queue.GrainId.Key.ToString()!).GroupBy(WorkIndex.KeyOf);
        await Task.WhenAll(parts.Select(part => ListAsync(part, cancellationToken))).ConfigureAwait(false);
        foreach (var some in _queues.Chunk(AtOnce))
        {
            await Task.WhenAll(some.Select(queue => StoreAsync(queue, cancellationToken))).ConfigureAwait(false);
        }
    }

    /// <summary>Logs the work that ends with a cluster whose storage is in memory, too.</summary>
    public void ReportLost()
    {
        var items = _queues.Sum(queue => (long?)queue.Work?.Length ?? 0);
        if (items > 0)
        {
            LogLost(silo.Log, items);
        }
    }

    private async Task ListAsync(IGrouping<string, string> part, CancellationToken cancellationToken)
    {
        var name = WorkIndex.RecordOf(part.Key);
        await _storage.ChangeAsync<WorkIndexRecord>(name, AddQueues, cancellationToken).ConfigureAwait(false);

        WorkIndexRecord AddQueues(WorkIndexRecord? listed) =>
            new() { Queues = [.. part.Union(listed?.Queues ?? [], StringComparer.Ordinal)], Stamp = Guid.NewGuid() };
    }

    private async Task StoreAsync(LeftQueue queue, CancellationToken cancellationToken)
    {
        if (queue.Bucket is { } bucket)
        {
            var record = new BucketRecord
            {
                Limit = bucket.Limit,
                State = bucket.State,
                Booked = bucket.Booked,
                RulesVersion = bucket.RulesVersion,
                WrittenAt = silo.Clock.Now,
            };
            var name = RecordName.Of("bucket", queue.GrainId);
            await _storage.ChangeAsync<BucketRecord>(name, _ => record, cancellationToken).ConfigureAwait(false);
        }

        if (queue.Work is not null)
        {
            await _storage.RepeatAsync(attempt => StoreWorkAsync(queue, attempt, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private async Task<bool> StoreWorkAsync(LeftQueue queue, CancellationToken attempt, CancellationToken stop)
    {
        var storage = new WorkStorage(silo, queue);
        if (await storage.ReadAsync().WaitAsync(attempt).ConfigureAwait(false) is { } earlier)
        {
            queue.Work!.Adopt(earlier);
        }

        // A second attempt must not begin while this one still uses the queue.
        storage.Touch();
        if (await storage.SaveAsync().WaitAsync(stop).ConfigureAwait(false) is { } error)
        {
            throw new FailureException(error);
        }

        return true;
    }

    [LoggerMessage(22, LogLevel.Warning, "{Count} items of work are lost, because the last silo stops and its storage is in memory")]
    private static partial void LogLost(ILogger log, long count);

    private sealed record LeftQueue(GrainId GrainId, MovedBucket? Bucket, WorkQueue? Work) : IStoredWork
    {
        public bool IsInCluster => true;

        // The next owner takes them back to memory.
        public bool MayPageLetters => false;

        public WorkListing? Listing => null;

        // The next attempt reads the other record, and adds its work.
        public void Forget(WorkStorage storage)
        {
        }
    }
}
