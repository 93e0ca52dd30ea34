using System.ComponentModel;
using Throttle.Core.Usage;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Takes permits ahead, so that a client can answer its callers without a call for each. It also reports which of the earlier ones the client
/// still holds, and returns those it does not need.
/// </summary>
/// <param name="Client">A random number that identifies the client.</param>
/// <param name="Held">The permits that the client holds and will keep, 0 or more.</param>
/// <param name="Returned">The permits that the client will not use, 0 or more.</param>
/// <param name="Wanted">The permits that the client wants to hold in total, 0 or more. It may get fewer.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PrefetchOp(long Client, long Held, long Returned, long Wanted) : IBucketOp<PrefetchResult>
{
    /// <summary>
    /// The answers that the client gave on its own since its last operation, for the usage report of the throttle that runs this one. Clients that
    /// report their usage themselves leave it empty.
    /// </summary>
    public UsageCounts Answered { get; init; }

    /// <summary>A second run would take permits again.</summary>
    public bool IsRepeatable => false;

    /// <inheritdoc/>
    public PrefetchResult Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Prefetch(this);

    /// <inheritdoc/>
    public OpEffect EffectOf(PrefetchResult result) => result.Decision.Grant.Permits > 0 ? OpEffect.SaveFirst : OpEffect.SaveLater;
}
