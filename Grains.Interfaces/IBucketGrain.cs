using System.ComponentModel;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The bucket of one client key under one rule. It has exactly one owner in the whole cluster. Its grain key is a
/// <see cref="BucketGrainKey"/>, such as <c>per-client/42</c>.
/// </summary>
/// <remarks>
/// <para>The parameter <c>rulesVersion</c> is the version of the rules that the caller uses, or 0 when it knows none. A silo with older
/// rules fetches the newer ones first; if it cannot, the caller gets <see cref="BucketStatus.Stale"/>. If the rule was removed or has another
/// algorithm, a caller with a version gets the same, and one without gets an exception.</para>
/// <para>The parameter <c>caller</c> is what the caller's limit depends on, if the rule does not have one limit for all; see
/// <see cref="Core.Engine.BucketCall.Caller"/>. The bucket then changes to the caller's limit. With null, it keeps the limit that it has.
/// An override or a plan of <c>block</c> or <c>unlimited</c> answers a request without the bucket.</para>
/// <para>All durations are relative, so clocks may differ. The instants in a grant use the owner's clock, and only have a meaning for the
/// owner.</para>
/// <para>Calls are made at most once: if a call times out or its silo dies, its permits may or may not have been taken.</para>
/// </remarks>
/// <exception cref="ArgumentException">There is no such rule, it has another algorithm, or an argument is out of range.</exception>
[Alias("throttle.IBucketGrain")]
public interface IBucketGrain : IGrainWithStringKey
{
    /// <summary>Takes all of the permits or none, and answers at once.</summary>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="maxWait">
    /// The longest acceptable wait, or zero. With a wait, an allowed answer may have a <see cref="BucketReply.Delay"/>. The caller must
    /// wait that long before using the permits, which are already paid for. Return them if they are not used.
    /// </param>
    /// <param name="rulesVersion">The version of the caller's rules; 0 when it knows none.</param>
    /// <param name="caller">The value that chooses the caller's limit; null if the caller does not know it.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already.</param>
    [Alias("Acquire")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<BucketReply> AcquireAsync(
        long permits = 1, TimeSpan maxWait = default, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default);

    /// <summary>Makes several calls to this bucket at once. They are answered in order, and are independent of each other.</summary>
    [Alias("AcquireEach")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<BucketReply[]> AcquireEachAsync(
        long[] permits, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default);

    /// <summary>Runs an operation on the bucket. The client library has an overload that is easier to call.</summary>
    /// <param name="op">The wire form of the operation.</param>
    /// <param name="rulesVersion">The version of the caller's rules; 0 when it knows none.</param>
    /// <param name="caller">The value that chooses the caller's limit; null if the caller does not know it.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The operation may still run.</param>
    [Alias("Run")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<OpReply> RunAsync(OpWire op, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Takes permits, or a place in the queue, and completes when the caller may use them. If the wait is longer than a call should last,
    /// the answer is <see cref="WaitStatus.Waiting"/>, and the caller continues with <see cref="AwaitAsync"/>.
    /// </summary>
    /// <param name="ticket">A new id that the caller creates. Calling again with the same id continues the same wait.</param>
    /// <param name="permits">1 or more.</param>
    /// <param name="maxWait">
    /// The longest acceptable wait. If the granted instant would be later, the request is refused at once. A caller in line for a lease is
    /// refused at the end of the wait.
    /// </param>
    /// <param name="rulesVersion">The version of the caller's rules; 0 when it knows none.</param>
    /// <param name="caller">The value that chooses the caller's limit; null if the caller does not know it.</param>
    /// <param name="cancellationToken">Cancels the call. It may have taken its permits already, so end a wait with <see cref="LeaveAsync"/>.</param>
    [Alias("Wait")]
    [ResponseTimeout(LongCalls.Timeout)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WaitReply> WaitAsync(
        Guid ticket, long permits, TimeSpan maxWait, long rulesVersion = 0, string? caller = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Continues a wait. If a caller has not asked for half a minute, it may lose its place. A caller that has named the version of its
    /// rules can lose its place in the line for a lease after a few seconds.
    /// </summary>
    [Alias("Await")]
    [ResponseTimeout(LongCalls.Timeout)]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<WaitReply> AwaitAsync(Guid ticket, CancellationToken cancellationToken = default);

    /// <summary>Ends a wait. Reserved permits are returned, and the callers behind move up.</summary>
    /// <returns>Whether the wait was ended. It is not when the caller was already served, or the ticket is unknown.</returns>
    [Alias("Leave")]
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<bool> LeaveAsync(Guid ticket, CancellationToken cancellationToken = default);
}
