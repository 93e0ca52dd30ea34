namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="RefundOp"/>.</summary>
/// <param name="Outcome">Whether the bucket knew the refund.</param>
/// <param name="IsReturned">Whether permits came back now.</param>
/// <param name="Permits">The permits that came back, if the refund has ended a request; otherwise null.</param>
internal readonly record struct RefundResult(OnceOutcome Outcome, bool IsReturned, long? Permits = null);
