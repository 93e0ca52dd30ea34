using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The facts about a bucket that its remaining permits do not show.</summary>
/// <param name="IsUsed">Whether it differs from the bucket of a key that was never seen.</param>
/// <param name="Balance">The prepaid balance, which is negative for a debt and may rest under another limit; null if there is none.</param>
/// <param name="Limit">Its present limit. Only the buckets of a rule with plans are sure to tell it.</param>
/// <param name="PresumedAt">See <see cref="OpContext.PresumedAt"/>.</param>
internal sealed record Standing(bool IsUsed, long? Balance, LimiterSpec? Limit, long PresumedAt = 0)
{
    /// <summary>The level and the use; null from a silo before version 0.4.0, which tells no pause and no plan either.</summary>
    public BucketUse? Use { get; init; }

    /// <summary>Whether the balance is only a rest of the initial permits; false from a silo before version 0.5.0.</summary>
    public bool HasOnlyInitial { get; init; }

    /// <summary>The instant at which a running pause ends, in ticks; 0 if there is none.</summary>
    public long PausedUntil { get; init; }

    /// <summary>The plan that the last request named, which the rule need not have; null if the bucket knows none.</summary>
    public string? Plan { get; init; }
}
