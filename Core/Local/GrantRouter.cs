using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;

namespace Throttle.Core.Local;

/// <summary>
/// Sends a call about an earlier grant to the bucket of <see cref="FallbackBuckets"/>, if that has made it. Safe for concurrent use.
/// </summary>
internal sealed class GrantRouter
{
    private readonly LocalGrants _grants = new();

    public void AddLocal(in BucketCall call, in Grant grant) => _grants.Add(call, grant);

    /// <inheritdoc cref="LocalGrants.HasAnyAt"/>
    public bool HasLocalAt(long told) => _grants.HasAnyAt(told);

    /// <summary>Runs an operation that names a lease, a hold, a request or a spaced call.</summary>
    /// <returns>Null unless the bucket in this process has granted that, so that the real one must not be asked.</returns>
    public Answer<TResult>? TryRunOnOwnGrant<TResult>(LocalBuckets local, in BucketCall call, IBucketOp<TResult> op)
    {
        if (op is StartOp start && _grants.Find(call, start.Grant) is { } starting)
        {
            return local.Run(call, (IBucketOp<TResult>)(object)(start with { Grant = starting }));
        }

        if (op is ReportStartedOp report && _grants.Find(call, report.Grant) is { } started)
        {
            return local.Run(call, (IBucketOp<TResult>)(object)(report with { Grant = started }));
        }

        if (op is not (ReturnOp { IsOfLease: true } or RenewOp or SettleOp or WithdrawOp or ResetOp or ResetOnceOp))
        {
            return null;
        }

        // A reset is for both buckets.
        var answer = local.Run(call, op);
        var isKnown = answer.Value switch
        {
            ReturnResult returned => returned.IsReturned,
            SettleAnswer settled => settled.Settlement is not null || settled.IsInWrongTerms,
            long endOrPermits => endOrPermits > 0,
            _ => false,
        };
        return isKnown ? answer : null;
    }

    /// <summary>Returns the grant of a refund if the bucket in this process has made it; otherwise null.</summary>
    public Grant? FindOwnGrant(LocalBuckets local, in BucketCall call, RefundOp refund)
    {
        if (refund.Request != default && local.Run(call, new FindRequestOp(refund.Request, refund.Id)).Value.HasPaid)
        {
            return refund.Grant;
        }

        if (refund.IsDated)
        {
            return _grants.Find(call, refund.Grant);
        }

        // In doubt, a key first gives back what it got beyond the real limit.
        var level = local.Run(call, new PeekOp(0)).Value;
        return refund.Request == default && level.Remaining < level.Limit ? refund.Grant : null;
    }
}
