using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Returns the answer that taking permits would give, without taking them.</summary>
/// <param name="Permits">0 or more.</param>
/// <param name="MaxWaitTicks">The longest acceptable wait in ticks, 0 or more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PeekOp(long Permits, long MaxWaitTicks = 0) : IBucketOp<LimiterDecision>
{
    /// <summary>Whether it asks the count of <see cref="Rules.OnError.Local"/>. Such an operation never leaves its process.</summary>
    internal bool IsLocal { get; init; }

    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public LimiterDecision Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Peek(Permits, MaxWaitTicks);

    /// <inheritdoc/>
    public OpEffect EffectOf(LimiterDecision result) => OpEffect.None;
}
