using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>The facts that only the owner of a bucket can tell an operation.</summary>
/// <param name="IsOutOfIds">Whether the owner can remember no more requests; see <see cref="Budgets.MemoryShare"/>.</param>
/// <param name="Plan">The limit of the plan that the operation names, or of the key's last one; null for the present limit.</param>
/// <param name="PresumedAt">The instant of the loss behind the bucket's <see cref="Ops.PresumedUse"/>; 0 for none.</param>
internal readonly record struct OpContext(bool IsOutOfIds, LimiterSpec? Plan = null, long PresumedAt = 0)
{
    /// <summary>The caller whose plan the bucket follows, see <see cref="Rules.CallerText"/>; null if there is none.</summary>
    public string? LastCaller { get; init; }

    /// <summary>Whether the key has an override; null if the owner does not tell.</summary>
    public bool? HasOverride { get; init; }
}
