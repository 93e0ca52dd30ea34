using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The buckets whose grains live in this silo, for callers in the same process: they ask a bucket directly, without a message. A
/// process that is no silo has none.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IOwnedBuckets
{
    /// <summary>Takes permits, all or none, where the bucket is here and can answer by itself. Safe from any number of threads.</summary>
    /// <param name="call">The bucket and the permits.</param>
    /// <param name="decision">The answer, when true is returned.</param>
    /// <returns>
    /// Whether it answered. When not, nothing was taken, and the grain must be asked: the bucket is elsewhere or not ready, lives by
    /// other rules than the caller's, or needs storage, other regions or its waiting callers for an answer.
    /// </returns>
    bool TryAcquire(in BucketCall call, out LimiterDecision decision);

    /// <summary>
    /// As <see cref="TryAcquire"/>, for a bucket whose limit comes with the call. Only a call that takes permits under the limit that
    /// the bucket has is answered.
    /// </summary>
    bool TryAsk(in InlineCall call, out LimiterDecision decision);

    /// <inheritdoc cref="IBuckets.TryAcquireAll"/>
    internal bool TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers) => false;
}
