using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;

namespace Throttle.Core.Engine;

/// <summary>The share of one bucket in a refund.</summary>
internal sealed record RefundPart(BucketCall Call, RefundOp Op)
{
    /// <summary>The reason why the payer could not be found, or null. The operation must not run then.</summary>
    public Failure? Error { get; init; }

    /// <summary>The buckets that have passed the request on to this one, each with the number of its hold.</summary>
    public (BucketCall Call, Guid Hold)[] PassedOnBy { get; init; } = [];
}
