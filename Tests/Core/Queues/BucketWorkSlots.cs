using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;

namespace Throttle.Tests.Core.Queues;

/// <summary>The turns of a bucket in the test's hands.</summary>
internal sealed class BucketWorkSlots(QueueSpec spec, long start) : IWorkSlots
{
    public Bucket Bucket { get; set; } = Bucket.Create(spec, start);

    /// <summary>Turns that were given and not given back.</summary>
    public List<Grant> Given { get; } = [];

    public LimiterDecision Take(long now)
    {
        var decision = Bucket.Acquire(1, now, long.MaxValue);
        if (decision.IsAllowed)
        {
            Given.Add(decision.Grant);
        }

        return decision;
    }

    public LimiterDecision Peek(long now) => Bucket.Peek(1, now, long.MaxValue);

    public void GiveBack(in Grant turn, long now)
    {
        Given.Remove(turn);
        Bucket.Return(turn, now);
    }

    void IWorkSlots.Release(IReadOnlyCollection<long> slots, long now) => Bucket.Run(new ReleaseSlotsOp(slots), now);
}
