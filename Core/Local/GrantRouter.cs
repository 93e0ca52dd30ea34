using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>
/// Sends a call about an earlier grant to the bucket that has made it: the real one, or that of <see cref="FallbackBuckets"/>.
/// Safe for concurrent use.
/// </summary>
internal sealed class GrantRouter(IBuckets real)
{
    private readonly LocalGrants _grants = new();

    // Real grants of requests that another rule has counted here. Their instant is marked, too.
    private readonly LocalGrants _realGrants = new();

    public void AddLocal(in BucketCall call, in Grant grant) => _grants.Add(call, grant);

    /// <inheritdoc cref="LocalGrants.HasAnyAt"/>
    public bool HasLocalAt(long told) => _grants.HasAnyAt(told);

    public void AddRealOfMixed(BucketRequests all, Range request)
    {
        var places = all.PlacesOf(request);
        if (!places.Any(place => all.Answers[place].Value.IsLocal))
        {
            return;
        }

        foreach (var place in places.Where(place => all.Calls[place].Rule.OnError == OnError.Local))
        {
            if (all.Answers[place].Value is { IsLocal: false } answer)
            {
                _realGrants.Add(all.Calls[place], answer.Grant);
            }
        }
    }

    /// <summary>Refunds the bucket that has paid. If that is the local one of another process, nothing comes back.</summary>
    public async ValueTask<Answer<RefundResult>> RefundAsync(
        LocalBuckets? local, BucketCall call, RefundOp refund, CancellationToken cancellationToken)
    {
        var find = refund.Request == default ? null : new FindRequestOp(refund.Request, refund.Id);
        if (local is not null && FindOwnGrant(local, call, refund, find) is { } own)
        {
            var refunded = local.Run(call, refund with { Grant = own });
            return refunded.IsAnswered ? new(refunded.Value with { IsLocal = true }) : refunded;
        }

        if (!refund.IsDated || !LocalInstant.IsMarked(refund.Grant.ValidAt))
        {
            return await real.RunAsync(call, refund, cancellationToken).ConfigureAwait(false);
        }

        if (_realGrants.Find(call, refund.Grant) is { } realGrant)
        {
            return await real.RunAsync(call, refund with { Grant = realGrant }, cancellationToken).ConfigureAwait(false);
        }

        var trace = find is null ? new(default(RequestTrace)) : await real.RunAsync(call, find, cancellationToken).ConfigureAwait(false);
        if (!trace.IsAnswered)
        {
            return trace.Without<RefundResult>();
        }

        return trace.Value.State is null
            ? new(new RefundResult(OnceOutcome.New, IsReturned: false) { IsLocal = true })
            : await real.RunAsync(call, refund, cancellationToken).ConfigureAwait(false);
    }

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
    private Grant? FindOwnGrant(LocalBuckets local, in BucketCall call, RefundOp refund, FindRequestOp? find)
    {
        if (find is not null && local.Run(call, find).Value.State is not null)
        {
            return refund.Grant;
        }

        if (refund.IsDated)
        {
            return _grants.Find(call, refund.Grant);
        }

        // In doubt, a key first gives back what it got beyond the real limit.
        var level = local.Run(call, new PeekOp(0)).Value;
        return find is null && level.Remaining < level.Limit ? refund.Grant : null;
    }
}
