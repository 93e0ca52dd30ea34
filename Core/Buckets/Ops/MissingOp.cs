using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Counts the permits that are missing until the bucket is fresh; see <see cref="ILimiter{TState}.MissingOf"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MissingOp : IBucketOp<long>
{
    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public long Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Limiter.MissingOf(bucket.State, bucket.Now);

    /// <inheritdoc/>
    public OpEffect EffectOf(long result) => OpEffect.None;
}
