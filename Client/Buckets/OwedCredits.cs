using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>Takes back charges that no caller knows of, through overloads and outages. Safe for concurrent use.</summary>
/// <remarks>
/// A request with an id is withdrawn, which can be repeated. A return without an id that may have run is never sent again. A
/// receipt would allow that, but a flood of refused requests would then fill the rule's room for ids.
/// </remarks>
internal sealed partial class OwedCredits(GrainCalls calls, PendingReturns pending, ILogger<OwedCredits> log)
{
    // After this many attempts, the bucket has an outage, not a burst.
    private const int QuickAttempts = 30;
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestOutage = TimeSpan.FromHours(1);

    // In an outage, every new request with an id is withdrawn, because its outcome is unknown. This bounds their memory and messages.
    private static readonly int MaxWithdrawals = MemoryBudget.FitCache(10_000, bytesEach: 2_000);
    private static readonly Exception TooMany = new LimitExceededException("too many requests wait for their withdrawal");
    private static readonly Exception TooLong = new TimeoutException("their withdrawal was not confirmed");

    private readonly FailureLog _notWithdrawn = new((_, ruleId, reason) => LogNotWithdrawn(log, ruleId, reason.Message), calls.Time);
    private int _withdrawals;

    /// <summary>Runs a return. The caller waits no longer than for any call, and the return goes on without it.</summary>
    public async ValueTask<Answer<ReturnResult>> ReturnAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        var sending = SendReturnAsync(bucket, call, op);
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
        // A refused request has certainly paid, and only those from the start of an outage get here.
        if (op.Cause != WithdrawCause.Refused && Volatile.Read(ref _withdrawals) >= MaxWithdrawals)
        {
            _notWithdrawn.Tell(FailureReason.Overloaded, call.Rule.Id, TooMany);
            return;
        }

        // The bucket may refill before it hears of this.
        pending.Add(SendWithdrawalAsync(bucket, call, op with { Cause = WithdrawCause.Failed }));
    }

    private static bool IsFinal(in OpReply reply, in BucketCall call, bool isRepeatable) => reply.Status switch
    {
        // A bucket with newer rules is stale only after a purge.
        BucketStatus.Stale => reply.RulesVersion >= call.Set.Version,

        // A return whose write has failed stays in the bucket.
        BucketStatus.Failed => !isRepeatable && !reply.HasFailedBeforeRun,
        _ => true,
    };

    private async Task<Answer<ReturnResult>> SendReturnAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        using var deadline = new CancellationTokenSource(LongestOutage, calls.Time);
        var (reply, error) = await SendUntilRunAsync(bucket, call, op, QuickAttempts, deadline.Token).ConfigureAwait(false);
        if (error is null)
        {
            return reply.ToAnswer(op);
        }

        LogNotReturned(log, op.Grant.Permits, call.Rule.Id, error);
        return Answer<ReturnResult>.Failed(error);
    }

    private async Task SendWithdrawalAsync(KnownBucket bucket, BucketCall call, WithdrawOp op)
    {
        using var deadline = new CancellationTokenSource(LongestOutage, calls.Time);
        Interlocked.Increment(ref _withdrawals);
        try
        {
            await PauseAsync(FirstPause).ConfigureAwait(false);
            var (_, error) = await SendUntilRunAsync(bucket, call, op, quickAttempts: 0, deadline.Token).ConfigureAwait(false);
            if (error is not null)
            {
                _notWithdrawn.Tell(error.Reason, call.Rule.Id, TooLong);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _withdrawals);
        }
    }

    /// <returns>The final reply, or the reason why there is none.</returns>
    private async Task<(OpReply Reply, Failure? Error)> SendUntilRunAsync<TResult>(
        KnownBucket bucket, BucketCall call, IBucketOp<TResult> op, int quickAttempts, CancellationToken deadline)
    {
        var pause = FirstPause;
        var failed = 0;
        do
        {
            if (!calls.IsUnreachable(bucket))
            {
                var (reply, error) = await SendAsync().ConfigureAwait(false);
                var mayHaveRunOnce = error is { IsOutcomeUnknown: true } && !op.IsRepeatable;
                if (mayHaveRunOnce || (error is null && IsFinal(reply, call, op.IsRepeatable)))
                {
                    bucket.Prefetch?.ForgetRefusal();
                    return (reply, error);
                }
            }

            if (++failed > quickAttempts)
            {
                await PauseAsync(pause).ConfigureAwait(false);
                pause = 2 * pause < LongestPause ? 2 * pause : LongestPause;
            }
        }
        while (await calls.MayRepeatAsync(failed, deadline).ConfigureAwait(false));

        return (default, Failure.Of(FailureReason.OwnerUnreachable));

        // A return has only one chance, so it waits for its answer as long as Orleans does.
        ValueTask<(OpReply, Failure?)> SendAsync() => op.IsRepeatable
            ? calls.CallAsync(bucket, call.Rule.Id, OpWire.From(op), Send, CallRepeat.Always, CancellationToken.None)
            : calls.CallAsync(call.Rule.Id, OpWire.From(op), Send, CallRepeat.Never, deadline, CancellationToken.None);

        ValueTask<OpReply> Send(OpWire wire, CancellationToken token) => bucket.Grain.RunAsync(wire, call.Set.Version, call.Caller, token);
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
