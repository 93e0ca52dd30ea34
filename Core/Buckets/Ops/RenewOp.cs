using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Extends a lease to one full lease time from now. The result is the instant at which it then ends, in ticks, or null when it is not held.
/// </summary>
/// <param name="LeaseId">The lease.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RenewOp(Guid LeaseId) : IBucketOp<long?>
{
    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public long? Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct
    {
        if (bucket.Limiter is not ILeaseLimiter<TState> leases)
        {
            return null;
        }

        var endsAt = leases.Renew(ref bucket.State, LeaseId, bucket.Now);

        // If the lease time was shortened, the lease may end sooner than the line expects.
        bucket.ServeLine();
        return endsAt;
    }

    /// <inheritdoc/>
    public OpEffect EffectOf(long? result) => result is null ? OpEffect.None : OpEffect.SaveFirst;
}
