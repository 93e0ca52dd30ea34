using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>The share of one bucket in a refund.</summary>
internal sealed record RefundPart(BucketCall Call, RefundOp Op)
{
    /// <summary>The reason why the payer could not be found, or null. The operation must not run then.</summary>
    public Failure? Error { get; init; }

    /// <summary>The buckets that have passed the request on to this one, each with the number of its hold.</summary>
    public (BucketCall Call, Guid Hold)[] PassedOnBy { get; init; } = [];

    /// <summary>Returns the call to the key's real bucket, also if its override, its plan or its rule has none at the moment.</summary>
    public BucketCall ToBucket()
    {
        if (Call.Rule.Limit is { HasBuckets: true } and not QueueSpec || Op.Payer == RefundPayer.Present)
        {
            return Call;
        }

        var planned = Call.ToBucket().By(Call.Caller);
        var real = planned.Rule.Limit.HasBuckets ? planned : Call.ToBucket();
        return real.Rule.Limit is QueueSpec or { HasBuckets: false } ? BucketCall.ToResting(Call.Set, real.Rule, Call.Key) : real;
    }
}
