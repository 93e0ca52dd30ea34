using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <content>Takes from several buckets, all or none, under all their locks, so that no other caller sees a partial result.</content>
internal sealed partial class LocalBuckets
{
    public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var maps = new IRuleBuckets[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            if (MapOf(calls[i]) is not { } map)
            {
                return new(Array.ConvertAll(calls, _ => Answer<LimiterDecision>.Stale));
            }

            maps[i] = map;
        }

        var now = Clock.Now;
        var answers = AcquireAll(calls, maps, now, maxWaitTicks);
        return waitUntilDue && maxWaitTicks > 0 ? WaitForAllAsync(calls, maps, answers, now, cancellationToken) : new(answers);
    }

    private ValueTask<Answer<LimiterDecision>[]> WaitForAllAsync(
        BucketCall[] calls, IRuleBuckets[] maps, Answer<LimiterDecision>[] answers, long now, CancellationToken cancellationToken)
    {
        return GrantedWait.WaitAsync(answers, now, _context.Time, Clock, GiveBack, cancellationToken);

        // Returns the grant to the map that made it. If the rule has another map by now, reservations were not carried over to that.
        ValueTask GiveBack(int place, Grant grant)
        {
            maps[place].Run(calls[place], ReturnOp.Of(answers[place].Value.With(grant)), Clock.Now);
            return default;
        }
    }

    private static Answer<LimiterDecision>[] AcquireAll(BucketCall[] calls, IRuleBuckets[] maps, long now, long maxWaitTicks)
    {
        // A request can have several keys of one rule. All maps choose the stripe by the high bits of the hash.
        var locks = new ReentrantSpinLock[calls.Length];
        foreach (var i in Enumerable.Range(0, calls.Length).OrderBy(i => (maps[i].Sequence, StripeOf(calls[i].Key))))
        {
            locks[i] = maps[i].LockOf(calls[i].Key);
            locks[i].Enter();
        }

        try
        {
            return Peek(calls, maps, now, maxWaitTicks) ?? Take(calls, maps, now, maxWaitTicks);
        }
        finally
        {
            foreach (var gate in locks)
            {
                gate.Exit();
            }
        }
    }

    private static int StripeOf(string key) => BucketTable<NoState>.HashOf(key) >>> 28;

    /// <summary>Returns the answers if one bucket refuses; no permits are taken. Null when none refuses.</summary>
    private static Answer<LimiterDecision>[]? Peek(BucketCall[] calls, IRuleBuckets[] maps, long now, long maxWaitTicks)
    {
        var answers = new Answer<LimiterDecision>[calls.Length];
        var isStopped = false;
        for (var i = 0; i < calls.Length; i++)
        {
            answers[i] = maps[i].Peek(calls[i], now, maxWaitTicks);
            isStopped |= answers[i].Stops(calls[i].Rule);
        }

        if (!isStopped)
        {
            return null;
        }

        // A refused call moves its buckets to its plan, too.
        for (var i = 0; i < calls.Length; i++)
        {
            if (calls[i].Set.Rules[calls[i].Index].Plans is not null)
            {
                maps[i].Acquire(calls[i] with { Permits = 0 }, now, 0);
            }
        }

        return WithoutGrants(answers, calls, maps, now);
    }

    private static Answer<LimiterDecision>[] Take(BucketCall[] calls, IRuleBuckets[] maps, long now, long maxWaitTicks)
    {
        var answers = new Answer<LimiterDecision>[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            answers[i] = maps[i].Acquire(calls[i], now, maxWaitTicks);
            if (!answers[i].Stops(calls[i].Rule))
            {
                continue;
            }

            // There was no room for a new bucket. Return what the other buckets granted, the newest grant first.
            for (var taken = i - 1; taken >= 0; taken--)
            {
                GiveBack(calls[taken], maps[taken], answers[taken], now);
            }

            for (var rest = i + 1; rest < calls.Length; rest++)
            {
                answers[rest] = maps[rest].Peek(calls[rest] with { Permits = 0 }, now, 0);
            }

            return WithoutGrants(answers, calls, maps, now);
        }

        return answers;
    }

    /// <summary>Replaces the answers that would have granted permits by the current state of their buckets.</summary>
    private static Answer<LimiterDecision>[] WithoutGrants(Answer<LimiterDecision>[] answers, BucketCall[] calls, IRuleBuckets[] maps, long now)
    {
        for (var i = 0; i < calls.Length; i++)
        {
            if (answers[i].IsGranted())
            {
                answers[i] = maps[i].Peek(calls[i] with { Permits = 0 }, now, 0);
            }
        }

        return answers;
    }

    private static void GiveBack(in BucketCall call, IRuleBuckets map, in Answer<LimiterDecision> answer, long now)
    {
        if (answer.IsGranted())
        {
            map.Run(call, new ReturnOp(answer.Value.Grant), now);
        }
    }
}
