using System.ComponentModel;
using System.Text;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client;

/// <summary>Runs operations on a bucket by calling its grain directly.</summary>
/// <remarks>Completion shows these methods through <see cref="ThrottleGrainExtensions"/>.</remarks>
public static class BucketGrainOperations
{
    /// <summary>Runs an operation, for example <c>grain.RunAsync(new PeekOp(1))</c>.</summary>
    /// <typeparam name="TResult">The operation's result.</typeparam>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="op">The operation.</param>
    /// <param name="rulesVersion">The version of the caller's rules; 0 when the caller knows none.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The operation may still run.</param>
    /// <exception cref="ArgumentException">The same as for <see cref="IBucketGrain.RunAsync"/>.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<Answer<TResult>> RunAsync<TResult>(
        this IBucketGrain grain, IBucketOp<TResult> op, long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var plan = (op as CreditOp)?.Plan ?? (op as DebitOp)?.Plan;
        return (await grain.RunAsync(OpWire.From(op), rulesVersion, plan, cancellationToken).ConfigureAwait(false)).ToAnswer(op);
    }

    /// <summary>
    /// Takes all of the permits or none, and completes when the caller may use them, so an allowed reply has no <see cref="BucketReply.Delay"/>.
    /// Callers are served in order.
    /// </summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="permits">1 or more.</param>
    /// <param name="maxWait">
    /// The longest acceptable wait. If the permits would come later, the request is refused at once. A caller in line for a lease is refused
    /// at the end of the wait.
    /// </param>
    /// <param name="caller">The caller's plan, or its name in a group; null to keep the limit that the bucket has.</param>
    /// <param name="cancellationToken">
    /// Ends the wait. The permits are returned, and the callers behind move up. A caller whose turn has already come gets its permits instead.
    /// </param>
    /// <exception cref="ArgumentException">There is no such rule, or an argument is out of range.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<BucketReply> WaitForPermitsAsync(
        this IBucketGrain grain, long permits, TimeSpan maxWait, string? caller = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        return new GrainWait(grain, permits, maxWait, caller).RunAsync(cancellationToken);
    }

    /// <summary>Returns the bucket's <see cref="BucketReply.Limit"/>, <see cref="BucketReply.Remaining"/> and <see cref="BucketReply.ResetAfter"/>, and takes nothing.</summary>
    /// <remarks>The reply's <see cref="BucketReply.IsAllowed"/> is true even for an empty bucket. Prefer <c>InspectAsync</c>.</remarks>
    /// <exception cref="FailureException">The bucket could not be read.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<BucketReply> GetStateAsync(this IBucketGrain grain, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grain);
        var peek = new PeekOp(0);
        var reply = await grain.RunAsync(OpWire.From(peek), cancellationToken: cancellationToken).ConfigureAwait(false);
        return new(ValueOf(reply.ToAnswer(peek)), reply.RulesVersion);
    }

    /// <summary>Makes the bucket as it was before its first call.</summary>
    /// <exception cref="FailureException">The reset could not be stored.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask ResetAsync(this IBucketGrain grain, CancellationToken cancellationToken = default) =>
        ValueOf(await grain.RunAsync(new ResetOp(), cancellationToken: cancellationToken).ConfigureAwait(false));

    /// <summary>Adds work to the queue. Check <see cref="WorkReply.IsAccepted"/>: the queue may be full, or its storage may fail.</summary>
    /// <param name="grain">The queue's grain.</param>
    /// <param name="id">1 to 200 visible ASCII characters. Work with a known id is not added again, so the call can be repeated.</param>
    /// <param name="payload">The data for the <see cref="IWorkProcessor"/>, at most 64 KiB. A text is sent as UTF-8.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The work may still be added.</param>
    /// <exception cref="ArgumentException">The work is out of range, or there is no such rule of the algorithm <c>queue</c>.</exception>
    /// <exception cref="WorkQueueException">The silo has no processor for the rule.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<WorkReply> EnqueueAsync(this ILeakyBucketGrain grain, string id, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken = default) =>
        EnqueueWorkAsync(grain, new(id, payload), cancellationToken);

    /// <inheritdoc cref="EnqueueAsync(ILeakyBucketGrain, string, ReadOnlyMemory{byte}, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<WorkReply> EnqueueAsync(this ILeakyBucketGrain grain, string id, string payload, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(payload);
        return EnqueueWorkAsync(grain, new(id, Encoding.UTF8.GetBytes(payload), "text/plain; charset=utf-8"), cancellationToken);
    }

    private static async ValueTask<WorkReply> EnqueueWorkAsync(ILeakyBucketGrain grain, Work work, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grain);
        work.Check();
        var reply = await grain.EnqueueAsync(WorkWire.From(work), cancellationToken: cancellationToken).ConfigureAwait(false);
        return reply.Outcome == WorkOutcome.NoProcessor
            ? throw WorkReply.NoProcessor(reply.Reason, BucketGrainKey.Parse(grain.GetPrimaryKeyString()).RuleId)
            : reply;
    }

    internal static TResult ValueOf<TResult>(Answer<TResult> answer) =>
        answer.IsAnswered ? answer.Value! : throw new FailureException(answer.Error ?? Failure.Of(FailureReason.RulesDiffer));
}
