using System.Diagnostics;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Grains.Ownership;

/// <summary>A bucket of this silo, for callers that do not go through its grain.</summary>
internal abstract class OwnedBucket
{
    /// <summary>The bytes of the <see cref="BucketRoom"/> that the bucket has; 0 before it is loaded and once it leaves. Lock this object to set it.</summary>
    public int Room { get; set; }

    /// <summary>Whether the bucket is a row, without an activation.</summary>
    public abstract bool IsAsleep { get; }

    /// <summary>The permits that were left after the last call; 0 before the first one. Any thread may read it, so it can be out of date.</summary>
    public abstract long LastRemaining { get; }

    /// <summary>The value that chose the limit of the last caller that the owner has seen, such as its plan. Any thread may read it.</summary>
    public virtual string? Caller => null;

    /// <summary>Whether that caller has named a plan, which a new bucket would not know.</summary>
    public bool HasPlan => CallerText.PlanOf(Caller) is { Length: > 0 };

    /// <summary>Takes permits directly, if the grain currently allows callers with these terms to do so. Safe for concurrent use.</summary>
    /// <param name="terms">The caller's <see cref="Rule"/>, or the <see cref="LimiterSpec"/> of the call.</param>
    /// <param name="permits">0 or more.</param>
    /// <param name="now">The current instant in ticks, by the silo's clock.</param>
    /// <param name="decision">The answer, if the method returns true.</param>
    /// <returns>Whether the bucket answered. If not, it took no permits.</returns>
    public virtual bool TryAcquire(object terms, long permits, long now, out LimiterDecision decision)
    {
        decision = default;
        return false;
    }

    /// <summary>Answers as <see cref="TryAcquire"/> would, without taking permits. The caller locks this object.</summary>
    public virtual bool TryPeekLocked(object terms, long permits, long now, out LimiterDecision decision)
    {
        decision = default;
        return false;
    }

    /// <summary>Takes the permits that <see cref="TryPeekLocked"/> has just allowed, or none. The caller still locks this object.</summary>
    public virtual LimiterDecision TakeLocked(long permits, long now) => throw new UnreachableException();

    /// <summary>Gives the bucket up if it is full or stored, and its grain does not work with it. The caller locks this object.</summary>
    /// <param name="now">The current instant in ticks, by the silo's clock.</param>
    /// <param name="isUrgent">Whether to end even a bucket that is spent, or was used since the last such call.</param>
    /// <returns>Whether the bucket leaves memory. Its activation, if any, ends soon.</returns>
    public abstract bool TryEnd(long now, bool isUrgent);

    /// <summary>Moves the bucket to another silo, unless callers wait for it or it has queued work. Safe for concurrent use.</summary>
    public virtual Task MoveAsync(SiloAddress silo) => Task.CompletedTask;
}
