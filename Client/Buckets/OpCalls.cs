using Throttle.Client.Rules;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>Sends operations to the grains of buckets, one message for each. Safe for concurrent use.</summary>
internal sealed class OpCalls(ClusterRules rules, GrainCalls calls, PendingReturns pending)
{
    // Bounds the memory and the messages that an outage causes.
    private static readonly int MaxRepeating = MemoryBudget.FitCache(10_000, bytesEach: 2_000);

    // Longer than a lost owner needs to be replaced.
    private static readonly TimeSpan LongestRefund = TimeSpan.FromMinutes(2);

    private int _repeating;

    public PendingReturns Pending => pending;

    /// <summary>Runs an operation. A withdrawal and a return of owed credits cannot be cancelled.</summary>
    public ValueTask<Answer<TResult>> RunAsync<TResult>(
        KnownBucket bucket, BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) => op switch
        {
            WithdrawOp => WithdrawAsync(bucket, call, op),
            ReturnOp { IsOwed: true } => RefundAsync(bucket, call, op),
            _ => SendAsync(bucket, call, op, cancellationToken),
        };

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

    private async ValueTask<Answer<TResult>> WithdrawAsync<TResult>(KnownBucket bucket, BucketCall call, IBucketOp<TResult> op)
    {
        var answer = await SendAsync(bucket, call, op, CancellationToken.None).ConfigureAwait(false);
        if (answer.Error is not null && call.Rule.IsPersisted())
        {
            pending.Add(RepeatAsync(bucket, call, op));
        }

        return answer;
    }

    /// <summary>Repeats an operation that has failed, for longer than a lost owner needs to be replaced.</summary>
    private async Task RepeatAsync<TResult>(KnownBucket bucket, BucketCall call, IBucketOp<TResult> op)
    {
        var isOpen = Interlocked.Increment(ref _repeating) <= MaxRepeating;
        try
        {
            for (var seconds = 1; isOpen && seconds <= 16; seconds *= 2)
            {
                await Task.Delay(TimeSpan.FromSeconds(seconds), calls.Time, CancellationToken.None).ConfigureAwait(false);
                isOpen = await calls.MayRepeatAsync(1, CancellationToken.None).ConfigureAwait(false)
                    && (await SendAsync(bucket, call, op, CancellationToken.None).ConfigureAwait(false)).Error is not null;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _repeating);
        }
    }

    /// <summary>Returns owed credits. The caller waits no longer than for any call, and the return goes on without it.</summary>
    private async ValueTask<Answer<TResult>> RefundAsync<TResult>(KnownBucket bucket, BucketCall call, IBucketOp<TResult> op)
    {
        var sending = SendWhenReachableAsync(bucket, call, op);
        pending.Add(sending);
        if (!calls.IsUnreachable(bucket))
        {
            Task waiting = sending.WaitAsync(calls.Deadline(CancellationToken.None).Token);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var answer = sending.IsCompleted
            ? await sending.ConfigureAwait(false)
            : Answer<TResult>.Failed(Failure.Of(FailureReason.NoAnswer));
        calls.Check(bucket, answer.Error);
        return answer;
    }

    /// <summary>Outlasts an open circuit and an overload. A message that may have arrived is never sent again.</summary>
    private async Task<Answer<TResult>> SendWhenReachableAsync<TResult>(KnownBucket bucket, BucketCall call, IBucketOp<TResult> op)
    {
        using var deadline = new CancellationTokenSource(LongestRefund, calls.Time);
        var failed = 0;
        do
        {
            if (calls.IsUnreachable(bucket))
            {
                continue;
            }

            var asking = calls.CallAsync(call.Rule.Id, OpWire.From(op), Attempt, CallRepeat.Never, deadline.Token, CancellationToken.None);
            var (reply, error) = await asking.ConfigureAwait(false);
            if (error?.Reason is not (FailureReason.Overloaded or FailureReason.NotConnected))
            {
                return error is null ? reply.ToAnswer(op) : Answer<TResult>.Failed(error);
            }
        }
        while (await calls.MayRepeatAsync(++failed, deadline.Token).ConfigureAwait(false));

        return Answer<TResult>.Failed(Failure.Of(FailureReason.OwnerUnreachable));

        ValueTask<OpReply> Attempt(OpWire wire, CancellationToken token) => SendOnceAsync(bucket, call, wire, token);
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
            return SendOnceAsync(bucket, call, wire, deadline);
        }
    }

    private async ValueTask<OpReply> SendOnceAsync(KnownBucket bucket, BucketCall call, OpWire wire, CancellationToken deadline)
    {
        var sent = await bucket.Grain.RunAsync(wire, call.Set.Version, call.Caller, deadline).ConfigureAwait(false);
        if (sent.Status != BucketStatus.Stale || call.IsToResting)
        {
            return sent;
        }

        return await IsOutdatedAsync(call, sent.RulesVersion, deadline).ConfigureAwait(false) ? sent : throw GrainCalls.RulesDiffer();
    }
}
