using Throttle.Core.Failures;
using Throttle.Core.Queues;

namespace Throttle.Grains.Queues;

/// <summary>The entries of one queue in the index of queues with work, and in that of dead letters. No record is written before its entries.</summary>
internal sealed class WorkListing(SiloContext silo, string grainKey)
{
    public IndexEntry OfWork { get; } = new(silo, WorkIndex.KeyOf(grainKey), grainKey);

    public IndexEntry OfDeadLetters { get; } = new(silo, WorkIndex.DeadLetterKeyOf(grainKey), grainKey);

    /// <summary>Returns an entry that the present content of the queue needs, and that may be missing; null if there is none.</summary>
    public IndexEntry? FindMissing(WorkQueue? queue) =>
        !OfWork.IsCertain && queue is { HasWork: true } ? OfWork
        : !OfDeadLetters.IsCertain && queue is { FailedCount: > 0 } ? OfDeadLetters
        : null;

    /// <summary>Notes that the entries may exist or not.</summary>
    public void Doubt()
    {
        OfWork.Learn(isCertain: false);
        OfDeadLetters.Learn(isCertain: false);
    }

    /// <summary>Removes the entries of a queue without work, except that for its dead letters.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async Task<Failure?> RemoveAsync(WorkQueue? queue, GrainId grain)
    {
        try
        {
            await Task.WhenAll(OfWork.RemoveAsync(), queue is { FailedCount: > 0 } ? Task.CompletedTask : OfDeadLetters.RemoveAsync());
            return null;
        }
        catch (Exception e)
        {
            return silo.Failures.Tell(FailureReason.Storage, grain.ToString(), e);
        }
    }
}
