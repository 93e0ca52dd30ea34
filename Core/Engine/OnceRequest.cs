using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>One call of a request with an id. Each bucket charges the request only once.</summary>
/// <remarks>
/// If the request is sent again after some buckets granted it, those answer as before and the others decide now. So it ends up with the
/// permits of all rules, or with none.
/// </remarks>
/// <param name="buckets">The buckets.</param>
/// <param name="request">The request.</param>
/// <param name="granted">The buckets that have granted the call so far.</param>
internal sealed class OnceRequest(IBuckets buckets, RequestNote request, GrantedCall? granted = null)
{
    // A shadow rule may answer while the decision is being made, so the list is replaced atomically.
    private GrantedCall? _granted = granted;

    public RequestNote Request => request;

    /// <summary>Keeps the id alive; null if the caller may not wait.</summary>
    public IdKeeper? Keeper { get; set; }

    /// <summary>The instant that the caller has missed, in ticks; null unless it asks again for that reason.</summary>
    public long? MissedAt { get; set; }

    /// <summary>The buckets that have granted the call.</summary>
    public GrantedCall? Granted => Volatile.Read(ref _granted);

    /// <summary>Whether the bucket granted this request before, so that it must not be counted again.</summary>
    public bool IsRepeated(in BucketCall call) => Granted?.Find(call.Rule.BucketsId, call.Key) is { IsRepeated: true };

    /// <summary>Takes permits from one bucket. It waits only for a lease.</summary>
    public ValueTask<Answer<LimiterDecision>> AcquireAsync(BucketCall call, long maxWaitTicks, CancellationToken cancellationToken) =>
        call.Rule.Limit is ConcurrencySpec && maxWaitTicks > 0
            ? WaitForLeaseAsync(call, maxWaitTicks, cancellationToken)
            : AskAsync(call, OpFor(call, maxWaitTicks), cancellationToken);

    /// <summary>Takes permits from a balance now, for a caller that waits for other rules. The id lives that much longer.</summary>
    public ValueTask<Answer<LimiterDecision>> AcquireAheadAsync(
        BucketCall call, long aheadTicks, long maxWaitTicks, CancellationToken cancellationToken) =>
        AskAsync(call, OpFor(call, maxWaitTicks) with { Request = Extended(aheadTicks) }, cancellationToken);

    /// <summary>Takes permits for the first instant with room between two delays; see <see cref="BookingCalls"/>.</summary>
    public ValueTask<Answer<LimiterDecision>> BookAsync(
        BucketCall call, long notBeforeTicks, long maxWaitTicks, CancellationToken cancellationToken)
    {
        var op = OpFor(call, maxWaitTicks) with { Request = request.Again(), NotBeforeTicks = notBeforeTicks };
        return AskAsync(call, op, cancellationToken);
    }

    /// <summary>Takes permits from a bucket in a chain of overflows.</summary>
    /// <remarks>A timed bucket books them for the instant that is <paramref name="aheadTicks"/> away; null means now.</remarks>
    /// <returns>The answer, and whether the bucket has left the request to its overflow. The call must then be paid or withdrawn.</returns>
    public async ValueTask<(Answer<LimiterDecision> Answer, bool IsPassedOn)> AcquireAsync(
        BucketCall call, long? aheadTicks, long maxWaitTicks, PassOn passOn, CancellationToken cancellationToken)
    {
        // A bucket can be asked twice, and a late withdrawal of the first call must not end the second.
        var op = OpFor(call, maxWaitTicks) with { PassOn = passOn };
        op = call.IsTimed
            ? op with { Request = request.Again(), NotBeforeTicks = aheadTicks }
            : op with { Request = Extended(aheadTicks ?? 0).Again() };
        var before = Granted;
        var answer = await AskAsync(call, op, cancellationToken).ConfigureAwait(false);
        return (answer, !ReferenceEquals(Granted, before) && Granted!.IsPassedOn);
    }

    /// <summary>Notes a lease that the caller has taken without its id, so that a settlement ends it.</summary>
    public ValueTask<Answer<LimiterDecision>> AdoptAsync(BucketCall call, Grant lease) =>
        AskAsync(call, OpFor(call, 0) with { Request = request.Again(), Given = lease }, CancellationToken.None);

    /// <summary>Withdraws the call from a bucket, if that has granted it.</summary>
    /// <returns>The permits that came back.</returns>
    public async Task<Answer<long>> WithdrawAsync(BucketCall call, WithdrawCause cause) =>
        Granted?.Find(call.Rule.BucketsId, call.Key) is { } grant
            ? await buckets.RunAsync(call, new WithdrawOp(request.Id, grant.Call, cause), CancellationToken.None).ConfigureAwait(false)
            : new(0);

    /// <summary>If the id has expired, withdraws the call from the payer that forgets ids first: a quota before a balance.</summary>
    /// <param name="paid">The buckets that have granted permits.</param>
    /// <param name="lateTicks">The time since the caller's instant.</param>
    /// <returns>False if the request stays charged, because the payer has forgotten it or another call holds it.</returns>
    public async ValueTask<bool> TryWithdrawExpiredAsync(IEnumerable<BucketCall> paid, long lateTicks)
    {
        if (lateTicks < request.LifeTicks)
        {
            return true;
        }

        var payers = paid.Where(call => Granted?.Find(call.Rule.BucketsId, call.Key) is { IsLasting: true }).ToList();
        return payers.Count == 0 || await TryEndAsync(payers.MinBy(call => call.Rule.Limit is CreditsSpec)).ConfigureAwait(false);
    }

    private async Task<bool> TryEndAsync(BucketCall call)
    {
        // A withdrawal without an answer is repeated later.
        var returned = await WithdrawAsync(call, WithdrawCause.Refused).ConfigureAwait(false);
        if (!returned.IsAnswered || returned.Value > 0)
        {
            return true;
        }

        // The permits may have come back before, by themselves or by a copy of that message.
        var trace = await buckets.RunAsync(call, new FindRequestOp(request.Id), CancellationToken.None).ConfigureAwait(false);
        return !trace.IsAnswered || trace.Value.State is not (null or RequestState.Expired);
    }

    /// <summary>Whether an answer was lost, or another copy of the message could still be granted after a refusal.</summary>
    private static bool MayBeGrantedUnseen(in Answer<OnceAnswer> answer) => answer.Error is { IsOutcomeUnknown: true }
        || answer.Value is { WasResent: true, IsPassedOn: false } and ({ Outcome: OnceOutcome.NoRoom } or { Decision.IsAllowed: false });

    private AcquireOnceOp OpFor(in BucketCall call, long maxWaitTicks) => new(request, call.Permits, maxWaitTicks) { IsWithdrawable = true };

    private RequestNote Extended(long ticks) => request with { LifeTicks = Ticks.Add(request.LifeTicks, ticks) };

    private async ValueTask<Answer<LimiterDecision>> WaitForLeaseAsync(BucketCall call, long maxWaitTicks, CancellationToken cancellationToken)
    {
        var answer = await AskAsync(call, OpFor(call, 0), cancellationToken).ConfigureAwait(false);
        if (answer is not { IsAnswered: true, Value.RetryAfterTicks: > 0 })
        {
            return answer;
        }

        // The caller waits in line for a lease as usual, and the bucket notes the lease afterwards.
        Keeper?.KeepUntilGranted();
        answer = await buckets.AcquireAsync(call, maxWaitTicks, waitUntilDue: true, cancellationToken).ConfigureAwait(false);
        return answer.IsGranted()
            ? await AskAsync(call, OpFor(call, 0) with { Given = answer.Value.Grant }, CancellationToken.None).ConfigureAwait(false)
            : answer;
    }

    private async ValueTask<Answer<LimiterDecision>> AskAsync(BucketCall call, AcquireOnceOp op, CancellationToken cancellationToken)
    {
        Answer<OnceAnswer> answer;
        try
        {
            answer = await buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            await WithdrawUnseenAsync(call, op).ConfigureAwait(false);
            throw;
        }

        if (MayBeGrantedUnseen(answer))
        {
            // The caller has waited long enough, so it does not wait for this, too.
            _ = WithdrawUnseenAsync(call, op);
        }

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

        NoteGrant(call, op.Request.Call, answer.Value);
        return new(answer.Value.Decision);
    }

    private void NoteGrant(in BucketCall call, long number, in OnceAnswer answer)
    {
        if (!answer.Decision.IsAllowed && !answer.IsPassedOn)
        {
            return;
        }

        // A bucket that knows this call's secret has only seen its message twice.
        var isRepeated = answer.Outcome == OnceOutcome.Repeated && (answer.Secret == default || answer.Secret != request.Secret);
        var hold = answer.Secret == default ? request.Id : answer.Secret;
        GrantedCall grant;
        do
        {
            grant = new(call.Rule.BucketsId, call.Key, number, hold, isRepeated, Granted)
            {
                IsPassedOn = answer.IsPassedOn,
                IsLasting = call.Rule.Mode == RuleMode.Enforce && RefundPayers.IsLasting(call.Rule.Limit),
            };
        }
        while (!ReferenceEquals(grant.Earlier, Interlocked.CompareExchange(ref _granted, grant, grant.Earlier)));
    }

    private Task<Answer<long>> WithdrawUnseenAsync(BucketCall call, AcquireOnceOp op) =>
        buckets.RunAsync(call, new WithdrawOp(request.Id, op.Request.Call, WithdrawCause.Failed), CancellationToken.None).AsTask();
}
