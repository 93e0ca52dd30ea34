using System.Collections.Concurrent;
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
internal sealed class OnceBuckets(IBuckets inner, MonotonicClock clock, RequestNote request) : IBuckets
{
    /// <summary>The number of a hold under an unlimited rule. Its settlement need not look for a resting bucket.</summary>
    public static readonly Guid NothingHeld = Guid.AllBitsSet;

    // The buckets that have granted the request, with the number of the call that asked and the number of the hold. A shadow rule
    // may answer while the decision is being made.
    private readonly ConcurrentDictionary<(string RuleId, string Key), (long Call, Guid Hold, bool IsRepeated)> _granted = new(concurrencyLevel: 1, capacity: 3);

    /// <summary>Whether the bucket granted this request before, so that it must not be counted again.</summary>
    public bool IsRepeated(in BucketCall call) => _granted.GetValueOrDefault((call.Rule.BucketsId, call.Key)).IsRepeated;

    /// <summary>Adds the hold to the decision, and tells whether it is a repeated one.</summary>
    public void Complete(Decision decision)
    {
        if (decision.IsAllowed)
        {
            decision.WithAnswerOfId(
                decision.HoldWith(rule => !rule.Rule.Limit.HasBuckets ? NothingHeld
                    : _granted.TryGetValue((rule.Rule.BucketsId, rule.Key), out var granted) ? granted.Hold : request.Id),
                _granted.Values.Any(granted => granted.IsRepeated));
        }
    }

    public async ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var isLeased = call.Rule.Limit is ConcurrencySpec;
        var answer = await AskAsync(call, new(request, call.Permits, isLeased ? 0 : maxWaitTicks), cancellationToken).ConfigureAwait(false);
        if (isLeased && maxWaitTicks > 0 && answer is { IsAnswered: true, Value.RetryAfterTicks: > 0 })
        {
            // The caller waits in line for a lease as usual, and the bucket notes the lease afterwards.
            answer = await inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
            return answer.IsGranted()
                ? await AskAsync(call, new(request, call.Permits, Given: answer.Value.Grant), CancellationToken.None).ConfigureAwait(false)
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
                answers[i] = await AskAsync(calls[i], new(request, calls[i].Permits, maxWaitTicks), cancellationToken).ConfigureAwait(false);
            }
            catch
            {
                await ReturnAsync(calls.AsMemory(0, i), isRefused: false).ConfigureAwait(false);
                throw;
            }

            if (answers[i].Stops(calls[i].Rule))
            {
                await ReturnAsync(calls.AsMemory(0, i), isRefused: answers[i].IsAnswered).ConfigureAwait(false);
                return await Task.WhenAll(calls.Select((call, other) => other == i ? Task.FromResult(answers[i])
                    : inner.RunAsync(call, new PeekOp(0), cancellationToken).AsTask())).ConfigureAwait(false);
            }
        }

        return waitUntilDue ? await WaitAsync(calls, answers, cancellationToken).ConfigureAwait(false) : answers;
    }

    /// <summary>Runs an operation. Permits are returned together with the id, so that the same id asks anew.</summary>
    public async ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        if (op is not ReturnOp)
        {
            return await inner.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }

        var answer = await inner.RunAsync(call, new SettleOp(request.Id, Units: 0), cancellationToken).ConfigureAwait(false);
        return !answer.IsAnswered ? answer.Without<TResult>()
            : new((TResult)(object)new ReturnResult(answer.Value.Settlement is { IsLate: false }, answer.Value.Present));
    }

    private async ValueTask<Answer<LimiterDecision>> AskAsync(BucketCall call, AcquireOnceOp op, CancellationToken cancellationToken)
    {
        Answer<OnceAnswer> answer;
        try
        {
            answer = await inner.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await WithdrawAsync(call, op.Request.Call, isOwn: true).ConfigureAwait(false);
            throw;
        }

        if (!answer.IsAnswered)
        {
            // The caller has waited long enough, so it does not wait for this, too.
            _ = answer.Error is { IsOutcomeUnknown: true } ? WithdrawAsync(call, op.Request.Call, isOwn: false) : null;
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

        if (answer.Value is { Decision.IsAllowed: true, Secret: var secret })
        {
            // A bucket that knows this call's secret has only seen its message twice.
            var isRepeated = answer.Value.Outcome == OnceOutcome.Repeated && (secret == default || secret != request.Secret);
            _granted[(call.Rule.BucketsId, call.Key)] = (op.Request.Call, secret == default ? request.Id : secret, isRepeated);
        }

        return new(answer.Value.Decision);
    }

    /// <summary>Waits until all permits may be used. Cancelling before that returns them.</summary>
    private ValueTask<Answer<LimiterDecision>[]> WaitAsync(
        BucketCall[] calls, Answer<LimiterDecision>[] answers, CancellationToken cancellationToken) => GrantedWait.WaitAsync(
            answers, clock.Now, clock.Time, clock, (place, _) => new(ReturnAsync(calls.AsMemory(place, 1), isRefused: false)), cancellationToken);

    /// <summary>Returns what these buckets have granted to the request, the newest first.</summary>
    /// <param name="calls">The buckets.</param>
    /// <param name="isRefused">Whether a rule has refused the request. If only this call failed, an earlier one may have been allowed, and stays.</param>
    private async Task ReturnAsync(ReadOnlyMemory<BucketCall> calls, bool isRefused)
    {
        for (var i = calls.Length - 1; i >= 0; i--)
        {
            var call = calls.Span[i];
            if (isRefused && (await CancelAsync(call).ConfigureAwait(false)).Error is null)
            {
                continue;
            }
            else if (_granted.TryGetValue((call.Rule.BucketsId, call.Key), out var granted))
            {
                await WithdrawAsync(call, granted.Call, isOwn: !granted.IsRepeated).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Takes back what one call took. Silos of version 0.1.0 can only cancel the request, which is right if it is the call's own.</summary>
    private async Task WithdrawAsync(BucketCall call, long number, bool isOwn)
    {
        var answer = await inner.RunAsync(call, new WithdrawOp(request.Id, number), CancellationToken.None).ConfigureAwait(false);
        if (isOwn && answer.Error?.Reason == FailureReason.Upgrading)
        {
            await CancelAsync(call).ConfigureAwait(false);
        }
    }

    private ValueTask<Answer<SettleAnswer>> CancelAsync(BucketCall call) => inner.RunAsync(call, new SettleOp(request.Id, Units: 0), CancellationToken.None);
}
