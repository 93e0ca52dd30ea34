using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>Takes delivery slots for work queues from the buckets of a throttle in this process.</summary>
internal sealed class LocalWorkSlots(LocalThrottle throttle)
{
    private static readonly LimiterDecision NotNow = LimiterDecision.Refused(1, 0, Ticks.PerSecond, 0);

    public LimiterDecision Take(QueueName name) => Ask(name, (buckets, call) => buckets.Reserve(call, Ticks.Never));

    public LimiterDecision Peek(QueueName name) => Ask(name, (buckets, call) => buckets.Run(call, new PeekOp(1, Ticks.Never)));

    /// <summary>Runs an operation on a bucket, unless its rule was removed.</summary>
    public void Run<TResult>(QueueName name, IBucketOp<TResult> op)
    {
        while (CallOf(name) is { } call && throttle.Buckets.Run(call, op).IsStale)
        {
            // The rules have just changed.
        }
    }

    /// <summary>
    /// Asks a bucket. If that is impossible, because the rule was removed or there is no room, the answer is to try again later.
    /// </summary>
    private LimiterDecision Ask(QueueName name, Func<LocalBuckets, BucketCall, Answer<LimiterDecision>> ask)
    {
        while (CallOf(name) is { } call)
        {
            var answer = ask(throttle.Buckets, call);
            if (!answer.IsStale)
            {
                return answer.Error is null ? answer.Value : NotNow;
            }
        }

        return NotNow;
    }

    private BucketCall? CallOf(QueueName name)
    {
        var set = throttle.Rules.Current;
        return set.IndexOfBuckets(name.RuleId) is >= 0 and var index ? new(set, index, name.Key, 1) : null;
    }
}
