using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// The bucket of a rule with any algorithm except <c>queue</c>, or a bucket with an inline limit. When the rule's algorithm changes, the
/// same grain continues with the new one.
/// </summary>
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
