using System.ComponentModel;
using Throttle.Client;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Orleans;

/// <summary>The methods that applications call on Throttle's grains, beside those of <see cref="ThrottleDecisionExtensions"/>.</summary>
/// <remarks>
/// Those that take permits ask the bucket alone, like the methods of <see cref="ThrottleBucketExtensions"/>.
/// A method with the type parameter <c>TGrain</c> has a twin in the namespace <c>Throttle.Client</c>. Without that parameter, a call
/// would be ambiguous in a file that imports both namespaces.
/// </remarks>
public static class ThrottleGrainExtensions
{
    /// <summary>Takes all of the permits or none, and completes when the caller may use them. Callers are served in order.</summary>
    /// <inheritdoc cref="ThrottleBucketExtensions" path="/remarks"/>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">1 or more.</param>
    /// <param name="maxWait">
    /// The longest acceptable wait. If the permits would come later, the request is refused at once. A caller in line for a lease is
    /// refused at the end of the wait.
    /// </param>
    /// <param name="plan">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">Ends the wait and takes nothing, unless the caller's turn has already come.</param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<BucketReply> WaitForPermitsAsync<TGrain>(
        this TGrain grain, long permits, TimeSpan maxWait, string? plan = null, CancellationToken cancellationToken = default)
        where TGrain : IBucketGrain => BucketGrainOperations.WaitForPermitsAsync(grain, permits, maxWait, plan, cancellationToken);

    /// <summary>
    /// Takes permits, and keeps those of a <c>concurrency</c> limit until the result is disposed. A refusal is a result, too.
    /// </summary>
    /// <inheritdoc cref="ThrottleBucketExtensions" path="/remarks"/>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">1 or more.</param>
    /// <param name="maxWait">The longest wait for the permits; none by default.</param>
    /// <param name="plan">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">Ends the wait and takes nothing, unless the caller's turn has already come.</param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static async ValueTask<BucketLease> LeaseAsync(
        this IBucketGrain grain, long permits = 1, TimeSpan maxWait = default, string? plan = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var reply = await grain.WaitForPermitsAsync(permits, maxWait, plan, cancellationToken).ConfigureAwait(false);
        return new(new GrainGrant(grain, reply));
    }

    /// <summary>Ends the lease of a reply, or gives its permits back. Repeating the call is safe, also from another process.</summary>
    /// <remarks>
    /// Credits can be returned for 35 days, a lease until it expires, and other permits for the reply's
    /// <see cref="BucketReply.ResetAfter"/>, or a minute if that is longer. A closed window takes nothing back. A bucket remembers its
    /// last 20,000 returns. A reset or an erasure forgets them, and an earlier reply then pays into the new balance.
    /// </remarks>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="reply">A reply of this bucket.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The permits may still come back.</param>
    /// <returns>Whether this call has given permits back; false for a refusal, a repeat, and permits that no longer count.</returns>
    /// <exception cref="ArgumentException">The rule no longer exists.</exception>
    /// <exception cref="FailureException">The return could not be stored.</exception>
    public static ValueTask<bool> ReturnAsync(this IBucketGrain grain, BucketReply reply, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var grant = new GrainGrant(grain, reply);
        return new(grant.ReturnAsync(cancellationToken));
    }

    /// <summary>Runs an operation on the bucket, such as a <see cref="CreditOp"/>.</summary>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<Answer<TResult>> RunAsync<TResult>(this IBucketGrain grain, IBucketOp<TResult> op) =>
        BucketGrainOperations.RunAsync(grain, op);

    /// <summary>Runs an operation on the bucket. After a cancellation, the operation may still run.</summary>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    public static ValueTask<Answer<TResult>> RunAsync<TResult>(
        this IBucketGrain grain, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
        BucketGrainOperations.RunAsync(grain, op, rulesVersion: 0, cancellationToken);

    /// <inheritdoc cref="BucketGrainOperations.GetStateAsync"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<BucketReply> GetStateAsync<TGrain>(this TGrain grain, CancellationToken cancellationToken = default)
        where TGrain : IBucketGrain => BucketGrainOperations.GetStateAsync(grain, cancellationToken);

    /// <inheritdoc cref="BucketGrainOperations.ResetAsync"/>
    public static ValueTask ResetAsync<TGrain>(this TGrain grain, CancellationToken cancellationToken = default)
        where TGrain : IBucketGrain => BucketGrainOperations.ResetAsync(grain, cancellationToken);

    /// <inheritdoc cref="BucketGrainOperations.EnqueueAsync(ILeakyBucketGrain, string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static ValueTask<WorkReply> EnqueueAsync<TGrain>(
        this TGrain grain, string id, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken = default)
        where TGrain : ILeakyBucketGrain => BucketGrainOperations.EnqueueAsync(grain, id, payload, cancellationToken);

    /// <inheritdoc cref="BucketGrainOperations.EnqueueAsync(ILeakyBucketGrain, string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public static ValueTask<WorkReply> EnqueueAsync<TGrain>(
        this TGrain grain, string id, string payload, CancellationToken cancellationToken = default)
        where TGrain : ILeakyBucketGrain => BucketGrainOperations.EnqueueAsync(grain, id, payload, cancellationToken);

    /// <inheritdoc cref="RuleGrainOperations.ListAsync"/>
    public static ValueTask<IReadOnlyList<Rule>> ListAsync<TGrain>(this TGrain grain, CancellationToken cancellationToken = default)
        where TGrain : IRuleGrain => RuleGrainOperations.ListAsync(grain, cancellationToken);

    /// <inheritdoc cref="RuleGrainOperations.GetAsync"/>
    public static ValueTask<Rule?> GetAsync<TGrain>(this TGrain grain, string id, CancellationToken cancellationToken = default)
        where TGrain : IRuleGrain => RuleGrainOperations.GetAsync(grain, id, cancellationToken);

    /// <inheritdoc cref="RuleGrainOperations.SetAsync"/>
    public static ValueTask SetAsync<TGrain>(this TGrain grain, Rule rule, CancellationToken cancellationToken = default)
        where TGrain : IRuleGrain => RuleGrainOperations.SetAsync(grain, rule, cancellationToken);

    /// <inheritdoc cref="RuleGrainOperations.RemoveAsync"/>
    public static ValueTask<bool> RemoveAsync<TGrain>(this TGrain grain, string id, CancellationToken cancellationToken = default)
        where TGrain : IRuleGrain => RuleGrainOperations.RemoveAsync(grain, id, cancellationToken);
}
