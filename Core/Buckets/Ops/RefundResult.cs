namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="RefundOp"/>.</summary>
/// <param name="Outcome">Whether the bucket knew the refund; <see cref="OnceOutcome.Late"/> if another request has its id.</param>
/// <param name="IsReturned">Whether permits came back now.</param>
/// <param name="Permits">The permits that came back, if the refund has ended a request; otherwise null.</param>
internal readonly record struct RefundResult(OnceOutcome Outcome, bool IsReturned, long? Permits = null)
{
    /// <summary>Whether the refund gave permits back when it first ran; null if the bucket has no receipt of it.</summary>
    public bool? WasReturned { get; init; }

    /// <summary>Whether the grant was <see cref="Limiters.LimiterDecision.IsLocal"/>, so that the real bucket was not asked.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether the permits came back, now or before. Format 3 does not tell that of a repeat.</summary>
    public bool HasPaid => IsReturned || (WasReturned ?? Outcome == OnceOutcome.Repeated);

    /// <summary>Whether the bucket knew the request or the refund.</summary>
    public bool IsKnown => HasPaid || Permits is not null || WasReturned is not null;
}
