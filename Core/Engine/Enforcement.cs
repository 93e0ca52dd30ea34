using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>The sequence that answers every request: take all permits or none, count without room, wait, and heed pauses.</summary>
internal sealed class Enforcement(
    IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone, JointWait jointWait, ShadowRules shadows, Pauses pauses, DueCallers due)
{
    private readonly PlainFallback _fallback = new(allOrNone);
    private readonly LeaseWait _leaseWait = new(clock, allOrNone, jointWait, new(buckets, clock));

    /// <summary>Answers requests. A stale answer tells that a request must be matched and asked again.</summary>
    /// <param name="all">The requests.</param>
    /// <param name="waiter">A single request that may wait, to match it again afterwards. It is large, so others pass null.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The calls to show, with their answers: <paramref name="all"/>, unless it has overflow chains.</returns>
    public ValueTask<BucketRequests> AnswerAsync(
        BucketRequests all, StrongBox<ThrottleRequest>? waiter, CancellationToken cancellationToken) =>
        Array.Exists(all.Calls, ShadowRules.IsShadow)
            ? AnswerWithShadowsAsync(all, waiter, cancellationToken)
            : EnforceAsync(all, waiter, cancellationToken);

    /// <summary>Gives one request the answers that it would get, and takes nothing.</summary>
    /// <returns>The same as <see cref="AnswerAsync"/>.</returns>
    public async ValueTask<BucketRequests> PeekAsync(BucketRequests all, CancellationToken cancellationToken)
    {
        var others = all.WithoutChainedCalls();
        await allOrNone.PeekAsync(others, cancellationToken).ConfigureAwait(false);
        if (others.Chains is null)
        {
            return others;
        }

        var isRefused = others.Chains.IsRefused || others.Where(others.Stops).Exists(i => !ShadowRules.IsShadow(others.Calls[i]));
        return isRefused ? OverflowAnswers.ShowRefused(others) : OverflowAnswers.ShowPaid(others);
    }

    private async ValueTask<BucketRequests> AnswerWithShadowsAsync(
        BucketRequests all, StrongBox<ThrottleRequest>? waiter, CancellationToken cancellationToken)
    {
        BucketRequests? shown = null;
        await shadows.AnswerAsync(all, AnswerEnforcedAsync).ConfigureAwait(false);
        return shown is null ? all : OverflowAnswers.WithShadows(shown, all);

        async Task AnswerEnforcedAsync(BucketRequests enforced)
        {
            if (all.Chains is null)
            {
                await EnforceAsync(enforced, waiter, cancellationToken).ConfigureAwait(false);
                return;
            }

            // Shadow rules only need to know whether the request goes on.
            shown = await EnforceAsync(enforced with { Chains = all.Chains }, waiter, cancellationToken).ConfigureAwait(false);
            var allowed = new Answer<LimiterDecision>(LimiterDecision.Allowed(0, 0, 0, 0, default));
            Array.Fill(enforced.Answers, shown.IsRefused(Range.All) ? Answer<LimiterDecision>.Stale : allowed);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<BucketRequests> EnforceAsync(
        BucketRequests all, StrongBox<ThrottleRequest>? waiter, CancellationToken cancellationToken)
    {
        var others = all.WithoutChainedCalls();
        using var keeper = waiter is null ? null : AttachKeeper(others);
        if (all is { IsSingle: true, Calls.Length: 1, Once: null, Chains: null })
        {
            // Only here does a caller wait in the bucket's own queue, where it moves up if others leave.
            var asking = buckets.AcquireAsync(all.Calls[0], all.MaxWaitTicks, all.WaitUntilDue, cancellationToken);
            all.Answers[0] = await asking.ConfigureAwait(false);
        }
        else if (all is { Calls.Length: 1, MaxWaitTicks: 0, Once: { } once, Chains: null })
        {
            all.Answers[0] = await once.AcquireAsync(all.Calls[0], 0, cancellationToken).ConfigureAwait(false);
        }
        else if (JointWait.IsNeeded(others))
        {
            await TakeJointlyAsync(others, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            await allOrNone.AcquireAsync(others, cancellationToken).ConfigureAwait(false);
        }

        if (PlainFallback.IsNeeded(others))
        {
            await _fallback.CountAsync(others).ConfigureAwait(false);
        }

        var shown = others.Chains is null ? all : await ShowChainsAsync(others, cancellationToken).ConfigureAwait(false);
        if (all.Once?.Granted is { IsAnyRepeated: true } && !others.IsStopped && FindBeyondWait(shown) is [_, ..] distant)
        {
            await RefuseRepeatAsync(shown, distant).ConfigureAwait(false);
        }
        else if (waiter is not null)
        {
            await WaitAsync(waiter.Value, others, shown, cancellationToken).ConfigureAwait(false);
        }

        return shown;
    }

    private IdKeeper? AttachKeeper(BucketRequests request)
    {
        request.Once?.Keeper = new(buckets, clock, request);
        return request.Once?.Keeper;
    }

    /// <summary>A repeat gets the instant of the first call, which may have accepted a longer wait.</summary>
    private static List<int> FindBeyondWait(BucketRequests repeat) =>
        repeat.Where(place => repeat.Calls[place].IsTimed && repeat.Answers[place].Value.DelayTicks > repeat.MaxWaitTicks);

    /// <summary>Refuses a repeat until its instant. The first call keeps the permits.</summary>
    private async Task RefuseRepeatAsync(BucketRequests repeat, List<int> distant)
    {
        var granted = repeat.Where(place => repeat.Answers[place].IsGranted());
        await allOrNone.ReturnAsync(repeat, granted, WithdrawCause.Refused).ConfigureAwait(false);
        foreach (var place in distant)
        {
            var grant = repeat.Answers[place].Value;
            repeat.Answers[place] = new(LimiterDecision.Refused(grant.Limit, grant.Remaining, grant.DelayTicks, grant.ResetAfterTicks));
        }
    }

    private Task TakeJointlyAsync(BucketRequests request, CancellationToken cancellationToken) =>
        Array.Exists(request.Calls, call => call.IsLeased)
            ? _leaseWait.TakeAsync(request, cancellationToken)
            : jointWait.TakeAsync(request, cancellationToken);

    private async Task<BucketRequests> ShowChainsAsync(BucketRequests others, CancellationToken cancellationToken)
    {
        if (!others.IsStopped)
        {
            return OverflowAnswers.ShowPaid(others);
        }

        await others.Chains!.PeekAsync(others, cancellationToken).ConfigureAwait(false);
        var shown = OverflowAnswers.ShowRefused(others);
        var untaken = shown.Where(i => shown.PermitsOf(i) > 0);
        await allOrNone.PeekAsync(shown, untaken, isWithPermits: false, cancellationToken).ConfigureAwait(false);
        return shown;
    }

    /// <summary>Waits for the granted instant, or for the end of a pause. After a pause, block or stall, it asks again.</summary>
    private async Task WaitAsync(ThrottleRequest asked, BucketRequests others, BucketRequests shown, CancellationToken cancellationToken)
    {
        bool mustAskAgain;
        if (others.IsStopped)
        {
            var deciding = others.Chains is null ? shown : OverflowAnswers.ShowDecisive(others);
            mustAskAgain = await pauses.MustAskAgainAsync(deciding, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            shown.Once?.Keeper?.KeepGranted(shown.DelayTicks);
            await allOrNone.WaitUntilDueAsync(shown, cancellationToken).ConfigureAwait(false);
            mustAskAgain = await due.MustAskAgainAsync(asked, shown, cancellationToken).ConfigureAwait(false);
        }

        if (mustAskAgain)
        {
            shown.Answers[0] = Answer<LimiterDecision>.Stale;
        }
    }
}
