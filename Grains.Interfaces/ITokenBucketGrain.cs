using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The bucket of a rule with any algorithm except <c>queue</c>, or a bucket with an inline limit. When the rule's algorithm changes, the
/// same grain continues with the new one.
/// </summary>
/// <remarks>
/// <para>Get the grain with <c>GetTokenBucket(rule, key)</c> of the package and namespace <c>Throttle.Client</c>.
/// Applications call these extension methods:</para>
/// <list type="table">
/// <listheader><term>Call</term><description>Effect</description></listheader>
/// <item><term>DecideAsync</term><description>Decides a request by the whole rule, and waits if the caller may wait.</description></item>
/// <item><term>LeaseAsync</term><description>Decides a request, and keeps its lease until disposal.</description></item>
/// <item><term>ReturnAsync</term><description>Ends the lease of a decision, or gives its permits back.</description></item>
/// <item><term>SettleAsync</term><description>Corrects the cost of a request that had an id.</description></item>
/// <item><term>InspectAsync</term><description>Reads the bucket, and takes nothing.</description></item>
/// <item><term>ResetAsync</term><description>Makes the bucket like a new one.</description></item>
/// <item><term>RunAsync</term><description>Runs an operation on the bucket.</description></item>
/// </list>
/// <para>These direct calls ask the bucket alone, and ignore some settings of the rule; see <see cref="ThrottleBucketExtensions"/>.</para>
/// <list type="table">
/// <listheader><term>Call</term><description>Effect</description></listheader>
/// <item><term>AcquireAsync</term><description>Takes all of the permits or none, and answers at once.</description></item>
/// <item><term>AcquireEachAsync</term><description>Answers several independent requests in order.</description></item>
/// <item><term>ReserveAsync</term><description>Takes permits, and answers at once with the delay before their use.</description></item>
/// <item><term>WaitForPermitsAsync</term><description>Takes permits, and completes when the caller may use them.</description></item>
/// <item><term>LeaseAsync</term><description>Without a request: takes permits, and keeps a lease until disposal.</description></item>
/// </list>
/// </remarks>
/// <example>
/// Here, <c>grains</c> is an <see cref="IGrainFactory"/>. The example of <see cref="IRuleGrain"/> sets the rule.
/// <code>
/// var bucket = grains.GetTokenBucket("orders", "ada");
/// var decision = await bucket.DecideAsync(cost: 2);
/// var answer = decision.IsAllowed ? $"{decision.Remaining} left" : $"Retry in {decision.RetryAfter}";
/// </code>
/// </example>
[Alias("throttle.ITokenBucketGrain")]
public interface ITokenBucketGrain : IBucketGrain
{
    /// <summary>
    /// Charges the bucket for what other regions have granted since the last charge. If the bucket is persisted, the charge is stored
    /// before the call completes. Only grains call this.
    /// </summary>
    /// <param name="charges">The counts of the regions. Repeated, old and late ones do no harm.</param>
    /// <param name="rulesVersion">The version of the caller's rules; 0 when it knows none.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The bucket may still be charged.</param>
    /// <returns>The permits that the bucket is now missing, or null when its rule does not have <c>across-regions</c>.</returns>
    [Alias("Charge")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<long?> ChargeAsync(ChargeWire[] charges, long rulesVersion = 0, CancellationToken cancellationToken = default);

    /// <summary>
    /// Calls a bucket with an inline limit: it gets the limit of the call, and then runs the call's action. The grain key comes from
    /// <see cref="BucketGrainKey.OfInline"/>. Durations are relative. The call is made at most once: if it times out or its silo dies, it
    /// may or may not have run.
    /// </summary>
    /// <param name="call">The limit and the action.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    /// <exception cref="ArgumentException">
    /// A part of the call is out of range, or the bucket belongs to a rule; nothing was done.
    /// </exception>
    [Alias("Ask")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<BucketReply> AskAsync(InlineCallWire call, CancellationToken cancellationToken = default);

    /// <summary>
    /// Makes several calls to this bucket at once, like <see cref="AskAsync"/>. They are answered in order, and are independent of each
    /// other.
    /// </summary>
    [Alias("AskEach")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<BucketReply[]> AskEachAsync(InlineCallWire[] calls, CancellationToken cancellationToken = default);
}
