using Throttle.Core.Limiters;

namespace Throttle.Grains.Ownership;

/// <summary>A bucket of this silo, for callers that do not go through its grain.</summary>
internal interface IOwnedBucket
{
    /// <summary>The permits that were left after the last call; 0 before the first one. Any thread may read it, so it can be out of date.</summary>
    long LastRemaining { get; }

    /// <summary>Takes permits directly, if the grain currently allows callers with these terms to do so. Safe for concurrent use.</summary>
    /// <param name="terms">The caller's <see cref="Core.Rules.Rule"/>, or the <see cref="LimiterSpec"/> of the call.</param>
    /// <param name="permits">0 or more.</param>
    /// <param name="now">The current instant in ticks, by the silo's clock.</param>
    /// <param name="decision">The answer, if the method returns true.</param>
    /// <returns>Whether the bucket answered. If not, it took no permits.</returns>
    bool TryAcquire(object terms, long permits, long now, out LimiterDecision decision);

    /// <summary>Answers as <see cref="TryAcquire"/> would, without taking permits. The caller locks this object.</summary>
    bool TryPeekLocked(object terms, long permits, long now, out LimiterDecision decision);

    /// <summary>Takes the permits that <see cref="TryPeekLocked"/> has just allowed, or none. The caller still locks this object.</summary>
    LimiterDecision TakeLocked(long permits, long now);

    /// <summary>Ends the activation of the bucket's grain soon, if the bucket is full or stored, and its grain does not work with it. Safe for concurrent use.</summary>
    /// <param name="now">The current instant in ticks, by the silo's clock.</param>
    /// <param name="isUrgent">Whether to end even a bucket that is spent, or was used since the last such call.</param>
    /// <returns>Whether the activation ends. A later call to the bucket starts another one.</returns>
    bool TryEnd(long now, bool isUrgent);

    /// <summary>Moves the bucket to another silo, unless callers wait for it or it has queued work. Safe for concurrent use.</summary>
    Task MoveAsync(SiloAddress silo);
}
