using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>
/// Lets a bucket in this process answer for one that fails, if its rule <see cref="Rule.CountsLocally"/>. Safe for concurrent use.
/// </summary>
/// <remarks>Such a bucket stays until it has refilled, so a second outage does not begin with a second limit.</remarks>
/// <param name="real">The buckets that may fail.</param>
/// <param name="rules">Their rules.</param>
/// <param name="time">The clock.</param>
/// <param name="memoryBytes">The most memory of the buckets in this process; 0 for the default.</param>
internal sealed class FallbackBuckets(IBuckets real, IRules rules, TimeProvider time, long memoryBytes = 0) : IBuckets, IDisposable
{
    private readonly LocalCounts _own = new(rules, time, memoryBytes);

    /// <summary>Counts that outlive this object; null for its own.</summary>
    public LocalCounts? Shared { get; init; }

    (TimeSpan Longest, TimeProvider Time)? IBuckets.ShadowWait => real.ShadowWait;

    bool IBuckets.AreRemote => real.AreRemote;

    bool IBuckets.HaveOlderOwner => real.HaveOlderOwner;

    private LocalCounts Counts => Shared ?? _own;

    private GrantRouter Grants => Counts.Grants;

    private LocalBuckets Local => Counts.Buckets;

    public bool TryAcquire(in BucketCall call, out LimiterDecision decision) => real.TryAcquire(call, out decision);

    bool IBuckets.TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers) =>
        real.TryAcquireAll(calls, answers);

    Task<ITurn?> IBuckets.TakeTurnAsync(string line, TimeSpan patience, CancellationToken cancellationToken) =>
        real.TakeTurnAsync(line, patience, cancellationToken);

    public ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) => FallsBack(call)
        ? AcquireEitherAsync(call, maxWaitTicks, waitUntilDue, cancellationToken)
        : real.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);

    /// <summary>Asks the real buckets alone. The engine asks for several by <see cref="IBuckets.AnswerAsync"/>.</summary>
    public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
        real.AcquireAllAsync(calls, maxWaitTicks, waitUntilDue, cancellationToken);

    ValueTask<bool> IBuckets.AnswerAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken) =>
        Array.Exists(all.Calls, call => FallsBack(call))
            ? AnswerEitherAsync(all, requests, cancellationToken)
            : real.AnswerAsync(all, requests, cancellationToken);

    async Task<Answer<LimiterDecision>[]> IBuckets.ReturnAsync(BucketRequests all, List<int> places)
    {
        var areLocal = places.ToLookup(place => all.Answers[place].Value.IsLocal);
        var states = await real.ReturnAsync(all, [.. areLocal[false]]).ConfigureAwait(false);
        foreach (var place in areLocal[true])
        {
            var returned = Local.Run(all.Calls[place], ReturnOp.Of(all.Answers[place].Value));
            states[place] = returned.IsAnswered ? new(returned.Value.Present with { IsLocal = true }) : returned.Without<LimiterDecision>();
        }

        return states;
    }

    Grant? IBuckets.FindLocalGrant(BucketCall call, RefundOp refund) =>
        Counts.Existing is { } local && Counts.Follows(rules) ? Grants.FindOwnGrant(local, call, refund) : null;

    Answer<RefundResult> IBuckets.RefundLocal(BucketCall call, RefundOp refund)
    {
        var refunded = Local.Run(call, refund);
        return refunded.IsAnswered ? new(refunded.Value with { IsLocal = true }) : refunded;
    }

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        if (op is ReturnOp { IsLocal: true } or PeekOp { IsLocal: true })
        {
            return new(Counts.Follows(rules) ? Local.Run(call, op) : Answer<TResult>.Failed(Failure.Of(FailureReason.NotConnected)));
        }

        if (Counts.Existing is { } local && FallsBack(call) && Grants.TryRunOnOwnGrant(local, call, op) is { } answer)
        {
            return new(answer);
        }

        return FallsBack(call) && op is AcquireOnceOp or PeekOp { Permits: > 0 }
            ? RunEitherAsync(call, op, cancellationToken)
            : real.RunAsync(call, op, cancellationToken);
    }

    /// <inheritdoc cref="LocalGrants.HasAnyAt"/>
    public bool HasGrantedAt(long told) => Grants.HasLocalAt(told);

    public void Dispose() => _own.Dispose();

    private bool FallsBack(in BucketCall call) => call.Rule.CountsLocally && Counts.Follows(rules);

    private async ValueTask<Answer<LimiterDecision>> AcquireEitherAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var askedAt = time.GetTimestamp();
        var answer = await real.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken).ConfigureAwait(false);
        if (answer.Error is null)
        {
            return answer;
        }

        var waitLeft = Math.Max(0, maxWaitTicks - time.GetElapsedTime(askedAt).Ticks);
        var local = await Local.AcquireAsync(call, waitLeft, waitUntilDue, cancellationToken).ConfigureAwait(false);
        return Choose(call, local, answer);
    }

    private async ValueTask<bool> AnswerEitherAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken)
    {
        var isFinal = await real.AnswerAsync(all, requests, cancellationToken).ConfigureAwait(false);
        foreach (var request in requests)
        {
            foreach (var place in all.PlacesOf(request))
            {
                var (call, answer) = (all.Calls[place], all.Answers[place]);
                if (answer.Error is not null && FallsBack(call) && !all.IsRefused(request))
                {
                    all.Answers[place] = Choose(call, Local.Reserve(call, all.MaxWaitTicks), answer);
                    isFinal = false;
                }
            }
        }

        return isFinal;
    }

    private async ValueTask<Answer<TResult>> RunEitherAsync<TResult>(
        BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var answer = await real.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        if (answer.Error is not { } error)
        {
            return answer;
        }

        if (op is not AcquireOnceOp once)
        {
            var peeked = Local.Run(call, (IBucketOp<LimiterDecision>)op);
            return peeked.IsAnswered ? new((TResult)(object)(peeked.Value with { IsLocal = true })) : answer;
        }

        var local = Local.Run(call, once);
        if (local is not { IsAnswered: true, Value.Outcome: not OnceOutcome.NoRoom })
        {
            return local.IsStale ? Answer<TResult>.Stale : answer;
        }

        // The caller sees no failure, so it would leave the real bucket a grant that nobody has.
        if (error.IsOutcomeUnknown)
        {
            var withdraw = new WithdrawOp(once.Request.Id, once.Request.Call, WithdrawCause.Failed);
            _ = real.RunAsync(call, withdraw, CancellationToken.None).AsTask();
        }

        return new((TResult)(object)(local.Value with { Decision = Mark(call, local.Value.Decision) }));
    }

    /// <summary>Returns the local answer. If there is no room for it, the failure stands.</summary>
    private Answer<LimiterDecision> Choose(in BucketCall call, in Answer<LimiterDecision> local, in Answer<LimiterDecision> failed)
    {
        if (local.IsAnswered)
        {
            return new(Mark(call, local.Value));
        }

        return local.IsStale ? local : failed;
    }

    private LimiterDecision Mark(in BucketCall call, in LimiterDecision local)
    {
        Grants.AddLocal(call, local.Grant);
        return local with { IsLocal = true };
    }
}
