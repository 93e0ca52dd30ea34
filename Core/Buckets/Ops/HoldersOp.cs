using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Shows who holds leases of the bucket, and how many callers wait for it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HoldersOp : IBucketOp<Holders>
{
    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public Holders Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => new(
            bucket.WaitingCount,
            bucket.Limiter is ILeaseLimiter<TState> leases ? [.. leases.LeasesOf(bucket.State, bucket.Now, Holders.MaxLeases).Select(lease => new HeldLease(lease.Permits, lease.EndsAt))] : []);

    /// <inheritdoc/>
    public OpEffect EffectOf(Holders result) => OpEffect.None;
}
