using System.ComponentModel;

namespace Throttle.Core.Buckets.Ops;

/// <summary>
/// Corrects what a request with an id has taken, when its real cost is known. Permits that it did not need come back. Permits that it needed
/// in addition are taken, as far as the bucket has them or may owe them; see <see cref="Limiters.ILimiter{TState}.MaxDebt"/>.
/// </summary>
/// <param name="Id">The request; see <see cref="RequestNote.Id"/>.</param>
/// <param name="Units">The real cost of the request; null if it is as estimated.</param>
/// <param name="Price">The permits that the rule takes for each unit; null if they are as estimated.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SettleOp(Guid Id, long? Units = null, long? Price = null) : IBucketOp<SettleAnswer>
{
    /// <summary>
    /// The last call that the process had begun when it settled the request; see <see cref="RequestNote.Call"/>. If the permits come back, messages of
    /// earlier calls take nothing any more.
    /// </summary>
    public long LastCall { get; init; } = RequestNote.LastCall;

    /// <summary>Whether the id comes from the text of a hold. It must then be the <see cref="RequestNote.Secret"/>, if the request has one.</summary>
    internal bool NeedsSecret { get; init; }

    /// <summary>Whether the caller gave no cost, but attributes that no rule uses. That is an error if the estimate was a cost.</summary>
    internal bool HasUnusedAttributes { get; init; }

    /// <summary>The rule's price of a unit, which an estimate of 0 does not show; null if it depends on attributes.</summary>
    internal long? FixedPrice { get; init; }

    /// <summary>Whether the caller cancels because it has missed its instant; see <see cref="ReturnOp.IsOverdue"/>.</summary>
    internal bool IsOverdue { get; init; }

    /// <summary>The call to cancel. The request stays while another call has it. Null cancels all calls.</summary>
    internal long? UnusedCall { get; init; }

    /// <inheritdoc/>
    public bool IsRepeatable => true;

    /// <inheritdoc/>
    public SettleAnswer Run<TState>(ref BucketRef<TState> bucket)
        where TState : struct => bucket.Settle(this);

    /// <inheritdoc/>
    public OpEffect EffectOf(SettleAnswer result) => result.Settlement is null ? OpEffect.None : OpEffect.SaveFirst;

    /// <inheritdoc/>
    public long ReturnedBy(SettleAnswer result) => result.Returned;
}
