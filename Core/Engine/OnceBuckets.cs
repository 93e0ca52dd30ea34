using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>The buckets as seen by one request with an id: each of them charges the request only once.</summary>
/// <remarks>
/// If the request is sent again after some buckets granted it, those answer as before and the others decide now. So it ends up with the
/// permits of all rules, or with none.
/// </remarks>
/// <param name="inner">The buckets.</param>
/// <param name="clock">Tells how much of the wait is left.</param>
/// <param name="request">The request.</param>
/// <param name="granted">The buckets that have granted the call so far.</param>
internal sealed class OnceBuckets(IBuckets inner, MonotonicClock clock, RequestNote request, GrantedCall? granted = null) : IBuckets
{
    // A shadow rule may answer while the decision is being made, so the list is replaced atomically.
    private GrantedCall? _granted = granted;

    public RequestNote Request => request;

    /// <summary>The buckets that have granted the call.</summary>
    public GrantedCall? Granted => Volatile.Read(ref _granted);

    /// <summary>Whether the bucket granted this request before, so that it must not be counted again.</summary>
    public bool IsRepeated(in BucketCall call) => Granted?.Find(call.Rule.BucketsId, call.Key) is { IsRepeated: true };

    public async ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var isLeased = call.Rule.Limit is ConcurrencySpec;
        var answer = await AskAsync(call, Op(call, isLeased ? 0 : maxWaitTicks), cancellationToken).ConfigureAwait(false);
        if (isLeased && maxWaitTicks > 0 && answer is { IsAnswered: true, Value.RetryAfterTicks: > 0 })
        {
            // The caller waits in line for a lease as usual, and the bucket notes the lease afterwards.
            answer = await inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
            return answer.IsGranted()
                ? await AskAsync(call, Op(call, 0) with { Given = answer.Value.Grant }, CancellationToken.None).ConfigureAwait(false)
                : answer;
        }

        return waitUntilDue ? (await WaitAsync([call], [answer], cancellationToken).ConfigureAwait(false))[0] : answer;
    }

    public async ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        if (LeaseFirstAcquisition.IsNeeded(calls, maxWaitTicks))
        {
            return await new LeaseFirstAcquisition(this, clock, calls).AcquireAsync(maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
        }

        var answers = new Answer<LimiterDecision>[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            try
            {
                answers[i] = await AskAsync(calls[i], Op(calls[i], maxWaitTicks), cancellationToken).ConfigureAwait(false);
            }
            catch
            {
                await ReturnAsync(calls.AsMemory(0, i), WithdrawCause.Failed).ConfigureAwait(false);
                throw;
            }

            if (answers[i].Stops(calls[i].Rule))
            {
                await ReturnAsync(calls.AsMemory(0, i), answers[i].IsAnswered ? WithdrawCause.Refused : WithdrawCause.Failed).ConfigureAwait(false);
                return await PeekAtOthersAsync(calls, i, answers[i], cancellationToken).ConfigureAwait(false);
            }
        }

        return waitUntilDue ? await WaitAsync(calls, answers, cancellationToken).ConfigureAwait(false) : answers;
    }

    /// <summary>Runs an operation. A return means that the call as a whole was not allowed, so it withdraws only this call.</summary>
    public async ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        if (op is not ReturnOp)
        {
            return await inner.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }

        var returned = await WithdrawAsync(call, WithdrawCause.Refused).ConfigureAwait(false);
        return new((TResult)(object)new ReturnResult(returned > 0, default));
    }

    /// <summary>Whether an answer was lost, or another copy of the message could still be granted after a refusal.</summary>
    private static bool MayBeGrantedUnseen(in Answer<OnceAnswer> answer) => answer.Error is { IsOutcomeUnknown: true }
        || answer.Value is { WasResent: true } and ({ Outcome: OnceOutcome.NoRoom } or { Decision.IsAllowed: false });

    private Task<Answer<LimiterDecision>[]> PeekAtOthersAsync(
        BucketCall[] calls, int known, Answer<LimiterDecision> answer, CancellationToken cancellationToken) =>
        Task.WhenAll(calls.Select((call, i) => i == known ? Task.FromResult(answer) : inner.RunAsync(call, new PeekOp(0), cancellationToken).AsTask()));

    private AcquireOnceOp Op(in BucketCall call, long maxWaitTicks) => new(request, call.Permits, maxWaitTicks) { IsWithdrawable = true };

    private async ValueTask<Answer<LimiterDecision>> AskAsync(BucketCall call, AcquireOnceOp op, CancellationToken cancellationToken)
    {
        Answer<OnceAnswer> answer;
        try
        {
            answer = await inner.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await WithdrawAsync(call, new(request.Id, op.Request.Call, WithdrawCause.Failed), isOwn: true).ConfigureAwait(false);
            throw;
        }

        // The caller has waited long enough, so it does not wait for this, too.
        _ = MayBeGrantedUnseen(answer) ? WithdrawAsync(call, new(request.Id, op.Request.Call, WithdrawCause.Failed), isOwn: false) : null;
        if (!answer.IsAnswered)
        {
            return answer.Without<LimiterDecision>();
        }

        switch (answer.Value.Outcome)
        {
            case OnceOutcome.OtherRequest:
                throw new ArgumentException(
                    "The id was used for another request: its cost or attributes differ. Use a new id for each request, and repeat a request unchanged.",
                    nameof(RequestId));
            case OnceOutcome.NoRoom:
                return Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NoRoom));
            case OnceOutcome.Late:
                return await AskAsync(call, op with { Request = op.Request.Again() }, cancellationToken).ConfigureAwait(false);
        }

        if (answer.Value.Decision.IsAllowed)
        {
            NoteGrant(call, op.Request.Call, answer.Value);
        }

        return new(answer.Value.Decision);
    }

    private void NoteGrant(in BucketCall call, long number, in OnceAnswer answer)
    {
        // A bucket that knows this call's secret has only seen its message twice.
        var isRepeated = answer.Outcome == OnceOutcome.Repeated && (answer.Secret == default || answer.Secret != request.Secret);
        var hold = answer.Secret == default ? request.Id : answer.Secret;
        GrantedCall? earlier;
        do
        {
            earlier = Granted;
        }
        while (!ReferenceEquals(
            earlier, Interlocked.CompareExchange(ref _granted, new(call.Rule.BucketsId, call.Key, number, hold, isRepeated, earlier), earlier)));
    }

    /// <summary>Waits until all permits may be used. Cancelling before that returns them.</summary>
    private ValueTask<Answer<LimiterDecision>[]> WaitAsync(
        BucketCall[] calls, Answer<LimiterDecision>[] answers, CancellationToken cancellationToken) => GrantedWait.WaitAsync(
            answers, clock.Now, clock.Time, clock, (place, _) => new(ReturnAsync(calls.AsMemory(place, 1), WithdrawCause.Failed)), cancellationToken);

    /// <summary>Withdraws the call from these buckets, the newest first.</summary>
    private async Task ReturnAsync(ReadOnlyMemory<BucketCall> calls, WithdrawCause cause)
    {
        for (var i = calls.Length - 1; i >= 0; i--)
        {
            await WithdrawAsync(calls.Span[i], cause).ConfigureAwait(false);
        }
    }

    /// <summary>Withdraws the call from a bucket that has granted it.</summary>
    /// <returns>The permits that came back.</returns>
    public Task<long> WithdrawAsync(BucketCall call, WithdrawCause cause) => Granted?.Find(call.Rule.BucketsId, call.Key) is { } grant
        ? WithdrawAsync(call, new(request.Id, grant.Call, cause), isOwn: !grant.IsRepeated)
        : Task.FromResult(0L);

    /// <summary>Takes back one call. Older silos can only cancel the request, which is right if it is the call's own.</summary>
    private async Task<long> WithdrawAsync(BucketCall call, WithdrawOp op, bool isOwn)
    {
        var answer = await inner.RunAsync(call, op, CancellationToken.None).ConfigureAwait(false);
        return isOwn && answer.Error?.Reason == FailureReason.Upgrading
            ? (await inner.RunAsync(call, new SettleOp(request.Id, Units: 0), CancellationToken.None).ConfigureAwait(false)).Value.Returned
            : answer.Value;
    }
}
