using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Time;
using Throttle.Grains.Buckets;

namespace Throttle.Grains.Queues;

/// <summary>Gives queued work its slots, in the same line as the callers that ask the queue's bucket for permits.</summary>
internal sealed class WorkSlots(BucketOwner owner, DurableWork work) : IWorkSlots
{
    // The earliest slot that the stored bucket may lack.
    private long _firstUnstored;

    public LimiterDecision Take(long now)
    {
        var decision = Change(now).Acquire(1, now, Ticks.Never);
        if (decision.IsAllowed)
        {
            _firstUnstored = Math.Min(_firstUnstored, decision.Grant.ValidAt);
        }

        return decision;
    }

    /// <summary>Waits until the stored bucket covers a slot, so that the next owner cannot grant it again.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async ValueTask<Failure?> EnsureStoredAsync(long slot)
    {
        if (slot < _firstUnstored)
        {
            return null;
        }

        _firstUnstored = Ticks.Never;
        var error = await owner.Durable.EnsureStoredAsync();
        if (error is not null)
        {
            _firstUnstored = 0;
        }

        return error;
    }

    public LimiterDecision Peek(long now) => owner.Durable.Bucket!.Peek(1, now, Ticks.Never);

    public void GiveBack(in Grant slot, long now) => Change(now).Return(slot, now);

    public void Release(IReadOnlyCollection<long> slots, long now) => Change(now).Run(new ReleaseSlotsOp(slots), now);

    /// <summary>Returns the bucket, and marks both records for writing.</summary>
    private Bucket Change(long now)
    {
        work.Touch();
        owner.Durable.Storage?.Touch(now);
        return owner.Durable.Bucket!;
    }
}
