using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <summary>The buckets of one rule in this process. Safe from any number of threads.</summary>
internal interface IRuleBuckets
{
    /// <summary>Determines the order in which the locks of several rules are taken. It is unique within a process.</summary>
    long Sequence { get; }

    /// <summary>The current rule.</summary>
    Rule Rule { get; }

    /// <summary>The number of buckets in memory.</summary>
    int Count { get; }

    /// <summary>How often there was no room for another one.</summary>
    long Refused { get; }

    /// <summary>The number of waiting callers.</summary>
    int WaiterCount { get; }

    /// <summary>The lock that guards a bucket.</summary>
    ReentrantSpinLock LockOf(string key);

    /// <summary>Takes permits without waiting, if that is possible at once.</summary>
    /// <returns>Whether there is an answer. If not, no permits were taken, and <see cref="Acquire"/> tells why.</returns>
    bool TryAcquire(in BucketCall call, long now, out LimiterDecision decision);

    /// <summary>Takes permits and answers at once. A caller that is granted a delay waits on its own.</summary>
    Answer<LimiterDecision> Acquire(in BucketCall call, long now, long maxWaitTicks);

    /// <summary>Takes permits, and answers when the caller may use them.</summary>
    ValueTask<Answer<LimiterDecision>> AcquireAndWaitAsync(
        in BucketCall call, long now, long maxWaitTicks, CancellationToken cancellationToken);

    /// <summary>Returns the answer that <see cref="Acquire"/> would give, without taking permits.</summary>
    Answer<LimiterDecision> Peek(in BucketCall call, long now, long maxWaitTicks);

    /// <summary>
    /// Runs an operation. The call's permits are ignored. It fails when it needs a new bucket and there is no room for one.
    /// </summary>
    Answer<TResult> Run<TResult>(in BucketCall call, IBucketOp<TResult> op, long now);

    /// <summary>Adds live buckets to a list, after checking at most <paramref name="places"/> places of the table.</summary>
    /// <returns>The place at which to continue; null at the end.</returns>
    long? List(long start, int limit, int places, long now, List<(string Key, LimiterDecision Level)> found);

    /// <summary>Forgets all buckets that equal fresh ones.</summary>
    /// <returns>The number of buckets left.</returns>
    int Sweep(long now);

    /// <summary>Checks some buckets of each stripe, and forgets those that equal fresh ones. Never waits for a lock.</summary>
    /// <returns>The number of buckets forgotten.</returns>
    int TrySweepSome(long now, int places);

    /// <summary>
    /// Continues under a changed rule with the same key attributes. If the algorithm keeps the same kind of state, the result is this map;
    /// otherwise it is a new one.
    /// </summary>
    IRuleBuckets ChangeTo(PlacedRule rule, long now);

    /// <summary>Ends the map. It gives no more answers, and callers in line are told to ask again.</summary>
    void Retire();

    /// <summary>Takes over a bucket from another map. It already has a limit of this map's rule.</summary>
    void Adopt(string key, Bucket bucket, long now);
}
