using Throttle.Client.Rules;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>Sends operations to the grains of buckets, one message for each. Safe for concurrent use.</summary>
internal sealed class OpCalls(ClusterRules rules, GrainCalls calls, PendingReturns pending, OwedPermits owed)
{
    public PendingReturns Pending => pending;

    /// <summary>Runs an operation. A withdrawal and a return of owed permits cannot be cancelled.</summary>
    public ValueTask<Answer<TResult>> RunAsync<TResult>(
        KnownBucket bucket, BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) => op switch
        {
            WithdrawOp withdrawal => (ValueTask<Answer<TResult>>)(object)WithdrawAsync(bucket, call, withdrawal),
            ReturnOp { IsOfLease: true } end => (ValueTask<Answer<TResult>>)(object)EndLeaseAsync(bucket, call, end, cancellationToken),
            ReturnOp { IsOwed: true } back when back.IsOfBalance == true || LateGrants.IsWorthReturning(call) =>
                (ValueTask<Answer<TResult>>)(object)owed.ReturnAsync(bucket, call, back),
            _ => SendAsync(bucket, call, op, cancellationToken),
        };

    /// <summary>Repeats the ends of leases that have failed in a batch.</summary>
    public void EndFailedLeases(RemoteCall[] asks)
    {
        foreach (var ask in asks)
        {
            if (ask is { Return: { IsOfLease: true } end, Answer.Error: not null })
            {
                owed.EndLeaseLater(ask.Bucket, ask.Call, end);
            }
        }
    }

    /// <summary>Updates the rules of this process after a bucket has reported that it has others.</summary>
    /// <returns>Whether the caller's rules are no longer in force, so that it should match its request again.</returns>
    public async ValueTask<bool> IsOutdatedAsync(BucketCall call, long rulesVersion, CancellationToken cancellationToken)
    {
        await rules.EnsureAsync(rulesVersion, cancellationToken).ConfigureAwait(false);
        return !ReferenceEquals(rules.Current, call.Set);
    }

    /// <summary>Fetches newer rules in the background if a bucket answered by a newer version than the caller's.</summary>
    public void Notice(in BucketCall call, long rulesVersion)
    {
        if (rulesVersion > call.Set?.Version)
        {
            rules.Expect(rulesVersion);
        }
    }

    private async ValueTask<Answer<long>> WithdrawAsync(KnownBucket bucket, BucketCall call, WithdrawOp op)
    {
        var answer = await SendAsync(bucket, call, op, CancellationToken.None).ConfigureAwait(false);
        if (answer.Error is not null && (call.Rule.IsPersisted() || LateGrants.IsWorthReturning(call)))
        {
            owed.WithdrawLater(bucket, call, op);
        }

        return answer;
    }

    private async ValueTask<Answer<ReturnResult>> EndLeaseAsync(
        KnownBucket bucket, BucketCall call, ReturnOp op, CancellationToken cancellationToken)
    {
        var answer = await SendAsync(bucket, call, op, cancellationToken).ConfigureAwait(false);
        if (answer.Error is not null)
        {
            owed.EndLeaseLater(bucket, call, op);
        }

        return answer;
    }

    private async ValueTask<Answer<TResult>> SendAsync<TResult>(
        KnownBucket bucket, BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var (messages, repeat) = (0, op.IsRepeatable ? CallRepeat.Always : CallRepeat.Never);
        var (reply, error) = await calls.CallAsync(bucket, call.Rule.Id, OpWire.From(op), AttemptAsync, repeat, cancellationToken).ConfigureAwait(false);
        Notice(call, reply.RulesVersion);
        if (op is not PrefetchOp)
        {
            // The operation may have made permits available.
            bucket.Prefetch?.ForgetRefusal();
        }

        var answer = error is null ? reply.ToAnswer(op) : Answer<TResult>.Failed(error);
        return messages > 1 && answer is { IsAnswered: true, Value: OnceAnswer once } ? new((TResult)(object)(once with { WasResent = true })) : answer;

        ValueTask<OpReply> AttemptAsync(OpWire wire, CancellationToken deadline)
        {
            messages++;
            return SendOnceAsync(bucket, call, op, wire, deadline);
        }
    }

    /// <summary>
    /// A silo of 0.4.0 reserves its own next instant, which may be earlier, and takes overdue permits back in full. It cannot
    /// cancel one call of an id, so it cancels all.
    /// </summary>
    /// <returns>Null if that release reads the operation as it is.</returns>
    private static OpWire? OlderFormOf(object op) => op switch
    {
        AcquireOnceOp { NotBeforeTicks: not null } booking => OpWire.From(booking with { NotBeforeTicks = null }),
        ReturnOp { IsOverdue: true } back => OpWire.From(back with { IsOverdue = false }),
        SettleOp { IsOverdue: true } cancel => OpWire.From(cancel with { IsOverdue = false }),
        SettleOp { UnusedCall: not null } cancel => OpWire.From(cancel with { UnusedCall = null }),
        _ => null,
    };

    private async ValueTask<OpReply> SendOnceAsync(KnownBucket bucket, BucketCall call, object op, OpWire wire, CancellationToken deadline)
    {
        OpReply sent;
        try
        {
            sent = await bucket.Grain.RunAsync(wire, call.Set.Version, call.Caller, deadline).ConfigureAwait(false);
        }
        catch (FormatException) when (OlderFormOf(op) is { } older)
        {
            sent = await bucket.Grain.RunAsync(older, call.Set.Version, call.Caller, deadline).ConfigureAwait(false);
        }

        if (sent.Status != BucketStatus.Stale || call.IsToResting)
        {
            return sent;
        }

        return await IsOutdatedAsync(call, sent.RulesVersion, deadline).ConfigureAwait(false) ? sent : throw GrainCalls.RulesDiffer();
    }
}
