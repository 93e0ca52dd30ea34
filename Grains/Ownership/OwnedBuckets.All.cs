using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <content>Takes from several buckets under all their locks, so that no other caller sees a partial result.</content>
internal sealed partial class OwnedBuckets
{
    // Callers lock in the order of their rules. While an edit changes that order, one of two callers must give way.
    private const int MostLockMilliseconds = 20;

    bool IOwnedBuckets.TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers)
    {
        var (now, isAllowed) = (clock.Now, true);
        return IsOpenAt(now) && TryAcquireAll(calls, answers, now, ref isAllowed);
    }

    /// <summary>Looks at each bucket on the way in. On the way out, all are known to answer, and it takes the permits if all allow it.</summary>
    private bool TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers, long now, ref bool isAllowed)
    {
        if (calls.IsEmpty)
        {
            return true;
        }

        var (rule, permits) = (calls[0].Rule, calls[0].Permits);
        if (Find(calls[0]) is not { } bucket || !Monitor.TryEnter(bucket, MostLockMilliseconds))
        {
            return false;
        }

        try
        {
            if (!bucket.TryPeekLocked(rule, permits, now, out var decision))
            {
                return false;
            }

            isAllowed &= decision.IsAllowed || rule.Mode != RuleMode.Enforce;
            if (!TryAcquireAll(calls[1..], answers[1..], now, ref isAllowed))
            {
                return false;
            }

            answers[0] = new(decision.IsAllowed ? bucket.TakeLocked(isAllowed ? permits : 0, now) : decision);
            return true;
        }
        finally
        {
            Monitor.Exit(bucket);
        }
    }
}
