using System.Diagnostics;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Ownership;

/// <summary>A bucket of this silo, for callers that do not go through its grain.</summary>
internal abstract class OwnedBucket
{
    /// <summary>The time after which Orleans would have collected the activation of a full bucket.</summary>
    public const long CollectionAge = 2 * TimeSpan.TicksPerMinute;

    /// <summary>The bytes of the <see cref="BucketRoom"/> that the bucket has; 0 before it is loaded and once it leaves. Lock this object to set it.</summary>
    /// <remarks>With a wider type, each row would take 8 bytes more.</remarks>
    public ushort Room { get; set; }

    /// <summary>The <see cref="ContentBytes"/> that its <see cref="RoomShare"/> has counted.</summary>
    public int CountedContent { get; set; }

    /// <summary>Whether the bucket is a row, without an activation.</summary>
    public abstract bool IsAsleep { get; }

    /// <summary>The instant at which a row needs its grain.</summary>
    public virtual long WakeAt => Ticks.Never;

    /// <summary>See <see cref="Core.Buckets.Bucket.ContentBytes"/>. The caller locks this object.</summary>
    public virtual long ContentBytes => 0;

    /// <summary>The permits that were left after the last call; 0 before the first one. Any thread may read it, so it can be out of date.</summary>
    public abstract long LastRemaining { get; }

    /// <summary>The value that chose the limit of the last caller that the owner has seen, such as its plan. Any thread may read it.</summary>
    public virtual string? Caller => null;

    /// <summary>See <see cref="Core.Buckets.Followed.OverridesAt"/>. Any thread may read it.</summary>
    public virtual long OverridesAt => 0;

    /// <summary>Whether the bucket's state is in memory, and should be in storage, too. It can be out of date.</summary>
    public virtual bool HasRecord => false;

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

    /// <summary>Whether the bucket is only in memory, and has not finished following these rules. It can be out of date.</summary>
    public virtual bool IsUnstoredBefore(long rulesVersion) => false;

    /// <summary>Gives the bucket up if it is full or stored, and its grain does not work with it. The caller locks this object.</summary>
    /// <param name="bucketsId">The first part of the grain's key.</param>
    /// <param name="key">The client key.</param>
    /// <param name="now">The current instant in ticks, by the silo's clock.</param>
    /// <param name="isUrgent">Whether to end even a bucket that is spent, or was used since the last such call.</param>
    /// <returns>Whether the bucket leaves memory. Its activation, if any, ends soon.</returns>
    public abstract bool TryEnd(string bucketsId, string key, long now, bool isUrgent);

    /// <summary>Ends an owner after its open calls, so that it leaves a row. Safe for concurrent use.</summary>
    public virtual Task EvictAsync() => throw new UnreachableException();

    /// <summary>Returns a row for another silo; null if a new bucket would be the same. The caller locks this object.</summary>
    public virtual ShardItem? ToItem(string owner, string key, long now) => throw new UnreachableException();
}
