using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>Returns credits that no caller knows of, through overloads and outages. Safe for concurrent use.</summary>
/// <remarks>
/// A return that may have run is never sent again. A receipt would allow that, but a flood of refused requests would then
/// fill the rule's room for ids.
/// </remarks>
internal sealed partial class OwedCredits(GrainCalls calls, PendingReturns pending, ILogger<OwedCredits> log)
{
    // After this many messages, the bucket has an outage, not a burst.
    private const int QuickMessages = 30;
    private static readonly TimeSpan PauseInOutage = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestOutage = TimeSpan.FromHours(1);

    /// <summary>Runs a return. The caller waits no longer than for any call, and the return goes on without it.</summary>
    public async ValueTask<Answer<ReturnResult>> ReturnAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        var sending = SendUntilRunAsync(bucket, call, op);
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

    /// <summary>A return whose write has failed stays in the bucket. A bucket with newer rules is stale only after a purge.</summary>
    private static bool IsFinal(in OpReply reply, in BucketCall call) =>
        reply.Status == BucketStatus.Stale ? reply.RulesVersion >= call.Set.Version : !reply.HasFailedBeforeRun;

    private async Task<Answer<ReturnResult>> SendUntilRunAsync(KnownBucket bucket, BucketCall call, ReturnOp op)
    {
        using var deadline = new CancellationTokenSource(LongestOutage, calls.Time);
        var failed = 0;
        var messages = 0;
        do
        {
            if (calls.IsUnreachable(bucket))
            {
                continue;
            }

            var asking = calls.CallAsync(call.Rule.Id, OpWire.From(op), Send, CallRepeat.Never, deadline.Token, CancellationToken.None);
            var (reply, error) = await asking.ConfigureAwait(false);
            if (error is null && IsFinal(reply, call))
            {
                return reply.ToAnswer(op);
            }

            if (error is { IsOutcomeUnknown: true })
            {
                return GiveUp(call, op, error);
            }

            if (++messages > QuickMessages)
            {
                await Task.Delay(PauseInOutage, calls.Time, CancellationToken.None).ConfigureAwait(false);
            }
        }
        while (await calls.MayRepeatAsync(++failed, deadline.Token).ConfigureAwait(false));

        return GiveUp(call, op, Failure.Of(FailureReason.OwnerUnreachable));

        ValueTask<OpReply> Send(OpWire wire, CancellationToken token) => bucket.Grain.RunAsync(wire, call.Set.Version, call.Caller, token);
    }

    private Answer<ReturnResult> GiveUp(in BucketCall call, ReturnOp op, Failure reason)
    {
        LogUnconfirmed(log, op.Grant.Permits, call.Rule.Id, reason);
        return Answer<ReturnResult>.Failed(reason);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Credits} credits of {RuleId} may stay charged, because their refund was not confirmed: {Reason}")]
    private static partial void LogUnconfirmed(ILogger log, long credits, string ruleId, Failure reason);
}
