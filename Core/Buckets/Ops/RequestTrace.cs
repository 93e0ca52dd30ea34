namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="FindRequestOp"/>.</summary>
/// <param name="State">The state of the request; null unless the bucket has granted it and remembers that.</param>
/// <param name="PassedOn">The number of the hold, if the bucket has left the request to its overflow; otherwise empty.</param>
/// <param name="Excess">The permits that a <see cref="ChargeExcessOp"/> has taken for the request.</param>
/// <param name="HasReceipt">Whether the bucket knows the refund.</param>
internal readonly record struct RequestTrace(RequestState? State, Guid PassedOn, long Excess, bool HasReceipt)
{
    /// <summary>The instant at which the bucket left the request to its overflow, in ticks; 0 if it did not.</summary>
    public long PassedOnAt { get; init; }

    /// <summary>Whether a repeat would get the same permits.</summary>
    public bool IsGranted => State is RequestState.Open or RequestState.Settled;

    /// <summary>Whether a refund belongs to this bucket. A withdrawn grant is cancelled, and has no receipt.</summary>
    public bool HasPaid => HasReceipt || State is not (null or RequestState.Cancelled);
}
