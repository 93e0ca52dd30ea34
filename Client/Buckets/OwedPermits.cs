using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>Takes back credits, quota and leases that no caller has, through overloads and outages. Safe for concurrent use.</summary>
/// <remarks>
/// A request with an id is withdrawn. Other credits leave a receipt, and a lease has its id. So these can always be repeated.
/// A quota leaves no receipt, because that would cost each refused request a message and a write.
/// </remarks>
internal sealed partial class OwedPermits(GrainCalls calls, PendingReturns pending, ILogger<OwedPermits> log)
{
    // After this many attempts, the bucket has an outage, not a burst.
    private const int QuickAttempts = 30;
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestOutage = TimeSpan.FromHours(1);

    // A later return could add permits to a bucket that has already refilled.
    private static readonly TimeSpan LongestForQuota = TimeSpan.FromMinutes(1);

    // In an outage, every new request with an id is withdrawn, because its outcome is unknown. This bounds their memory and messages.
    private static readonly int MaxWithdrawals = MemoryBudget.FitCache(10_000, bytesEach: 2_000);
    private static readonly Exception TooMany = new LimitExceededException("too many requests wait for their withdrawal");
    private static readonly Exception TooLong = new TimeoutException("their withdrawal was not confirmed");

    private readonly FailureLog _notWithdrawn = new((_, ruleId, reason) => LogNotWithdrawn(log, ruleId, reason.Message), calls.Time);
    private readonly ConcurrentDictionary<(string BucketsId, string Key, Guid LeaseId), bool> _leases = new();
    private int _withdrawals;

    /// <summary>The number of leases whose end is being repeated.</summary>
    public int LeaseCount => _leases.Count;

    /// <summary>Runs a return. The caller waits no longer than for any call, and the return goes on without it.</summary>
    public async ValueTask<Answer<ReturnResult>> ReturnAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        var sending = op.IsOfBalance == true ? SendCreditsAsync(bucket, call, op) : SendQuotaAsync(bucket, call, op);
        pending.Add(sending);
        if (!calls.IsUnreachable(bucket))
        {
            Task waiting = sending.WaitAsync(calls.Deadline(CancellationToken.None).Token);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var answer = sending.IsCompleted
            ? await sending.ConfigureAwait(false)
            : Answer<ReturnResult>.Failed(Failure.Of(FailureReason.NoAnswer));
        calls.Check(bucket, answer.Error);
        return answer;
    }

    /// <summary>Repeats a withdrawal that has failed.</summary>
    public void WithdrawLater(KnownBucket bucket, BucketCall call, WithdrawOp op)
    {
        // Counts in memory leave room for those that are stored.
        var most = call.Rule.IsPersisted() ? MaxWithdrawals : MaxWithdrawals / 2;

        // A refused request has certainly paid, and only those from the start of an outage get here.
        if (op.Cause != WithdrawCause.Refused && Volatile.Read(ref _withdrawals) >= most)
        {
            _notWithdrawn.Tell(FailureReason.Overloaded, call.Rule.Id, TooMany);
            return;
        }

        // The bucket may refill before it hears of this.
        pending.Add(SendWithdrawalAsync(bucket, call, op with { Cause = WithdrawCause.Failed }));
    }

    /// <summary>Tries again to end a lease. A stop does not wait for that, because the lease also expires.</summary>
    public void EndLeaseLater(KnownBucket bucket, BucketCall call, ReturnOp op) => EndLeaseLaterAsync(bucket, call, op).Ignore();

    private async Task EndLeaseLaterAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        // The holder may repeat the end, too, throughout the outage.
        var lease = (call.Rule.BucketsId, call.Key, op.Grant.LeaseId);
        if (!_leases.TryAdd(lease, true))
        {
            return;
        }

        try
        {
            await SendLaterAsync(bucket, call, OpWire.From(op)).ConfigureAwait(false);
        }
        finally
        {
            _leases.TryRemove(lease, out _);
        }
    }

    private async Task<Answer<ReturnResult>> SendQuotaAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        var owed = new OwedReturn(calls, bucket, call, op);
        await RepeatAsync(bucket, owed.TrySendAsync, QuickAttempts, LongestForQuota).ConfigureAwait(false);
        return owed.Answer;
    }

    private async Task<Answer<ReturnResult>> SendCreditsAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        var owed = new OwedReturn(calls, bucket, call, op with { ReceiptId = Guid.NewGuid(), ReceiptTicks = 2 * LongestOutage.Ticks });
        await RepeatAsync(bucket, owed.TrySendAsync, QuickAttempts, LongestOutage).ConfigureAwait(false);
        if (owed.Answer.Error is { } error)
        {
            LogNotReturned(log, op.Grant.Permits, call.Rule.Id, error);
        }
        else if (owed.CreateRelease() is { } release)
        {
            // Otherwise a flood of refused requests would fill the store, and the rule's room for ids.
            RepeatAsync(bucket, release.TrySendAsync, QuickAttempts, LongestOutage).Ignore();
        }

        return owed.Answer;
    }

    private async Task SendWithdrawalAsync(KnownBucket bucket, BucketCall call, WithdrawOp op)
    {
        Interlocked.Increment(ref _withdrawals);
        try
        {
            if (!await SendLaterAsync(bucket, call, OpWire.From(op)).ConfigureAwait(false))
            {
                _notWithdrawn.Tell(FailureReason.OwnerUnreachable, call.Rule.Id, TooLong);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _withdrawals);
        }
    }

    /// <summary>Repeats an operation that may run twice.</summary>
    /// <returns>Whether it has run.</returns>
    private Task<bool> SendLaterAsync(KnownBucket bucket, BucketCall call, OpWire op)
    {
        return RepeatAsync(bucket, TrySendAsync, quickAttempts: 0, LongestOutage);

        async ValueTask<bool> TrySendAsync(CancellationToken _)
        {
            var sending = calls.CallAsync(bucket, call.Rule.Id, op, SendAsync, CallRepeat.Always, CancellationToken.None);
            var (reply, error) = await sending.ConfigureAwait(false);
            return error is null && OwedReturn.IsFinal(reply, call);
        }

        ValueTask<OpReply> SendAsync(OpWire wire, CancellationToken token) =>
            bucket.Grain.RunAsync(wire, call.Set.Version, call.Caller, token);
    }

    /// <summary>Makes attempts until one is final. Without quick attempts, it begins with a pause.</summary>
    /// <returns>Whether an attempt was final.</returns>
    private async Task<bool> RepeatAsync(
        KnownBucket bucket, Func<CancellationToken, ValueTask<bool>> trySend, int quickAttempts, TimeSpan longest)
    {
        using var deadline = new CancellationTokenSource(longest, calls.Time);
        var pause = FirstPause;
        var attempts = 0;
        do
        {
            if (++attempts > quickAttempts)
            {
                await PauseAsync(pause).ConfigureAwait(false);
                pause = 2 * pause < LongestPause ? 2 * pause : LongestPause;
            }

            if (!deadline.IsCancellationRequested && !calls.IsUnreachable(bucket) && await trySend(deadline.Token).ConfigureAwait(false))
            {
                bucket.Prefetch?.ForgetRefusal();
                return true;
            }
        }
        while (await calls.MayRepeatAsync(attempts, deadline.Token).ConfigureAwait(false));

        return false;
    }

    /// <summary>A stop ends the pause, because the outage may be over.</summary>
    private async Task PauseAsync(TimeSpan pause)
    {
        var pausing = pending.Stopping.IsCompleted
            ? Task.Delay(FirstPause, calls.Time, CancellationToken.None)
            : pending.Stopping.WaitAsync(pause, calls.Time, CancellationToken.None);
        await pausing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Credits} credits of {RuleId} may stay charged, because their refund was not confirmed: {Reason}")]
    private static partial void LogNotReturned(ILogger log, long credits, string ruleId, Failure reason);

    [LoggerMessage(2, LogLevel.Warning, "Failed or refused requests with an id may stay charged under {RuleId}, because {Reason}")]
    private static partial void LogNotWithdrawn(ILogger log, string ruleId, string reason);
}
