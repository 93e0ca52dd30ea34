using Throttle.Core.Buckets.Ops;

namespace Throttle.Core.Engine;

/// <summary>One bucket that may have paid for a request.</summary>
/// <param name="Call">The call to the bucket.</param>
/// <param name="IsPriced">Whether the call has the permits of the refund. Otherwise the bucket can only be read.</param>
/// <param name="Trace">The bucket's knowledge of the request.</param>
internal sealed record RefundLink(BucketCall Call, bool IsPriced, RequestTrace Trace)
{
    public string RuleId => Call.Rule.Id;

    /// <summary>Whether the bucket remembers that it has granted the request, or taken its refund.</summary>
    public bool IsPayer => Trace.State is not null || Trace.HasReceipt;

    public bool HasPassedOn => Trace.PassedOn != default;
}
