using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>Takes permits for a request with an id. If the bucket remembers the id, it takes nothing more.</summary>
/// <param name="Request">The request.</param>
/// <param name="Permits">The permits, 0 or more.</param>
/// <param name="MaxWaitTicks">The longest acceptable wait in ticks, 0 or more.</param>
/// <param name="Given">Permits that the caller already has, to be remembered instead of taken; null to take some.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AcquireOnceOp(RequestNote Request, long Permits, long MaxWaitTicks = 0, Grant? Given = null) : IBucketOp<OnceAnswer>
{
    /// <summary>Whether the bucket must remember this call even if it only repeats the request; see <see cref="RequestCalls"/>.</summary>
    internal bool IsWithdrawable { get; init; }

    /// <summary>When to leave the request to the rule's overflow. Only a withdrawable call can ask for that.</summary>
    internal PassOn PassOn { get; init; }

    /// <summary>The shortest delay in ticks, because the caller's other rules need it; null to reserve the next instant in order.</summary>
    internal long? NotBeforeTicks { get; init; }

    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public OnceAnswer Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => RequestAdmission.Answer(ref bucket, this);

    /// <summary>A repeated grant must be stored, too, because the first write may have failed.</summary>
    public OpEffect EffectOf(OnceAnswer result) => result.Decision.IsAllowed || result.IsPassedOn ? OpEffect.SaveFirst : OpEffect.None;

    /// <inheritdoc/>
    public long ReturnedBy(OnceAnswer result) => result.Outcome == OnceOutcome.New && Given is null ? -result.Decision.Grant.Permits : 0;
}
