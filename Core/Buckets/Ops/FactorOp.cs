using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Reads or sets the factor of an adaptive bucket. The result is the factor afterwards, or null when the bucket has no factor or does
/// not allow setting it.
/// </summary>
/// <param name="Set">The factor to set; null to read only.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FactorOp(Factor? Set) : IBucketOp<Factor?>
{
    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public Factor? Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        if (bucket.Limiter is not IAdaptiveLimiter<TState> adaptive || (Set is not null && !adaptive.IsFactorSettable))
        {
            return null;
        }

        if (Set is not { } factor)
        {
            return adaptive.FactorOf(bucket.State, bucket.Now);
        }

        bucket.PrepareRewind();
        return adaptive.SetFactor(ref bucket.State, factor, bucket.Now);
    }

    /// <inheritdoc/>
    public OpEffect EffectOf(Factor? result) => Set is null || result is null ? OpEffect.None : OpEffect.SaveFirst;
}
