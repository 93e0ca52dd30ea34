using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Charges permits that were granted elsewhere; see <see cref="ILimiter{TState}.TryCharge"/>. The result is whether the algorithm supports
/// this.
/// </summary>
/// <param name="Permits">The permits; negative to return some.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ChargeOp(long Permits) : IBucketOp<bool>
{
    /// <inheritdoc/>
    public bool IsRepeatable => false;

    /// <inheritdoc/>
    public bool Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        var isCharged = bucket.TryCharge(Permits);
        bucket.Log(isCharged ? Permits : 0, bucket.Now);
        return isCharged;
    }

    /// <inheritdoc/>
    public OpEffect EffectOf(bool result) => OpEffect.SaveFirst;
}
