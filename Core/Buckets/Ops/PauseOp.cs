using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Pauses a bucket; see <see cref="IThrottle.PauseAsync"/>. The result is a refusal until the end of the pause, or else the present level.</summary>
/// <param name="Ticks">The length of the pause; 0 only reads it. A pause that ends later stays.</param>
/// <param name="IntervalTicks">See <see cref="Pause.IntervalTicks"/>.</param>
internal sealed record PauseOp(long Ticks, long IntervalTicks) : IBucketOp<LimiterDecision>
{
    /// <summary>Reads the pause, and changes nothing.</summary>
    public static PauseOp Read { get; } = new(0, 0);

    /// <summary>A second run only moves the end by the time between the two.</summary>
    public bool IsRepeatable => true;

    public LimiterDecision Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.PauseFor(this);

    public OpEffect EffectOf(LimiterDecision result) => Ticks > 0 ? OpEffect.SaveFirst : OpEffect.None;
}
