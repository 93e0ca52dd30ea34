using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="PrefetchOp"/>.</summary>
/// <param name="Decision">The limiter's answer. Its grant holds the new permits, which may be 0.</param>
/// <param name="Kept">
/// The earlier permits that the client may still use. The others have expired, or the bucket does not know them because it was lost.
/// </param>
/// <param name="LifeTicks">How long the client may use all of them, in ticks.</param>
/// <param name="RetryAfterTicks">The ticks until the bucket has another permit; 0 when it has one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PrefetchResult(LimiterDecision Decision, long Kept, long LifeTicks, long RetryAfterTicks);
