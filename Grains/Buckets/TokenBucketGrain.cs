using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <summary>Holds the authoritative state of one client key under one rule. Orleans keeps at most one activation of it in the cluster.</summary>
/// <remarks>
/// An acquire has three steps. <see cref="RuleBinding"/> loads the state and gives it the key's present limit. <see cref="Take"/> refills it and
/// decides. <see cref="DurableBucket.ConfirmAsync"/> stores the change if the rule is persisted, or undoes it, before the caller gets the answer.
/// </remarks>
[GrainType("throttle-token-bucket")]
internal sealed partial class TokenBucketGrain(BucketContext context)
    : BucketGrain(context), ITokenBucketGrain
{
    /// <summary>The state. For a token bucket it is a <see cref="TokenBucketState"/>: a level, and the instant at which the bucket had it.</summary>
    private Bucket State => Persistence.Bucket!;

    /// <summary>
    /// Refills the bucket lazily, and takes all of the permits or none. No timer adds permits: the level is min(capacity, level + rate × the time
    /// since the last call), as <see cref="SteadyRate.TryTake"/> computes it. Nothing is awaited, so no other call comes between refill and take.
    /// </summary>
    public override LimiterDecision Take(long permits, long now, long maxWaitTicks) => State.Acquire(permits, now, maxWaitTicks);

    /// <summary>Every algorithm runs here, so an edit of the algorithm moves no state. Only queued work needs a <see cref="LeakyBucketGrain"/>.</summary>
    public override bool Serves(LimiterSpec limit) => limit is not QueueSpec || BucketGrainKey.IsInline(GrainKey);
}
