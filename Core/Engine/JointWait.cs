using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Answers a request that may wait under several rules, so that each of them holds at the instant when the caller goes.</summary>
internal sealed class JointWait(IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone)
{
    private readonly EqualRequests _searching = new(clock);
    private readonly EqualRequests _leasing = new(clock);
    private readonly Lateness _lateness = new(clock);

    /// <summary>Whether one bucket could make the caller wait while another one counts it too early.</summary>
    public static bool IsNeeded(BucketRequests request)
    {
        if (request.MaxWaitTicks == 0)
        {
            return false;
        }

        var timed = request.Calls.Count(call => call.IsTimed) + (request.Chains?.Heads.Count ?? 0);
        if (timed != 1)
        {
            return timed > 1;
        }

        // A balance is charged last, and the delay of the other rule runs meanwhile.
        var hasBalance = Array.Exists(request.Calls, call => call.Rule.Limit is CreditsSpec);
        return hasBalance || (request.WaitUntilDue && Array.Exists(request.Calls, call => call.IsLeased));
    }

    /// <summary>Takes all permits or none. The answers may have a delay, which is the same for all.</summary>
    public Task TakeAsync(BucketRequests request, CancellationToken cancellationToken) => Array.Exists(request.Calls, call => call.IsLeased)
        ? TakeWithLeasesAsync(request, cancellationToken)
        : TakeWithoutLeasesAsync(request, cancellationToken);

    /// <summary>Whether a stopped request could get its permits later.</summary>
    private static bool CanWait(BucketRequests request) =>
        request.Where(request.Stops).TrueForAll(request.IsRefusal) && request.Chains?.Refusal is null or { IsAnswered: true };

    /// <summary>Returns how many such calls an unused bucket grants at once.</summary>
    private static long BurstOf(BucketCall call) => call.Rule.Limit.Quota.Permits / Math.Max(1, call.Permits);

    /// <summary>Whether a caller that goes a little after its instant needs room that other bookings would have taken.</summary>
    private static bool MustBookInTurn(BucketRequests leases, BucketRequests rest)
    {
        // A wait queue that is shorter than the callers with a lease must know all of them, so that it can refuse the excess.
        var atOnce = leases.Calls.Min(BurstOf);
        var countsWaiters = Array.Exists(rest.Calls, call => WaitersOf(call.Rule.Limit) < atOnce);
        return !countsWaiters && Array.Exists(rest.Calls, CountsInstants);
    }

    private static bool CountsInstants(BucketCall call) => call.IsTimed && call.Rule.Limit is not (FixedWindowSpec or SlidingWindowSpec);

    private static long WaitersOf(LimiterSpec limit) => limit switch
    {
        QueueSpec queue => queue.Capacity,
        SpacingSpec spacing => spacing.Reservations,
        _ => long.MaxValue,
    };

    private async Task TakeWithoutLeasesAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        await _searching.TakeAsync(request, () => TakeNowAsync(request, cancellationToken)).ConfigureAwait(false);
        if (request.IsStopped && CanWait(request))
        {
            await BookAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task TakeNowAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        request.Chains?.Restart();

        // The shortest wait tells a bucket that the caller can wait. After a pause, such callers go one by one.
        var now = request with { MaxWaitTicks = Array.Exists(request.Calls, call => call.IsLeased) ? 0 : 1 };
        var mayRace = buckets.AreRemote && request.Calls.Count(call => call.IsTimed) > 1;
        return mayRace ? TakeScarcestFirstAsync(now, cancellationToken) : allOrNone.AcquireAsync(now, cancellationToken).AsTask();
    }

    /// <summary>
    /// If a batch asked all buckets at once, refused callers would hold their permits for a moment. Callers of other processes would
    /// find those buckets empty, and book later instants than they need.
    /// </summary>
    private async Task TakeScarcestFirstAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        var scarcest = request.Where(place => request.Calls[place].IsTimed).MinBy(place => BurstOf(request.Calls[place]));
        var first = request.Only([scarcest]);
        await allOrNone.AcquireAsync(first, cancellationToken).ConfigureAwait(false);
        var restPlaces = request.Where(place => place != scarcest);
        if (!first.IsStopped)
        {
            var rest = request.Only(restPlaces) with { Chains = request.Chains };
            await KeepIfGrantedAsync(first, allOrNone.AcquireAsync(rest, cancellationToken).AsTask(), rest).ConfigureAwait(false);
            request.CopyAnswers(rest.Answers, restPlaces);
        }
        else if (first.HasFailure)
        {
            await allOrNone.PeekAsync(request, restPlaces, isWithPermits: false, cancellationToken).ConfigureAwait(false);
        }

        request.CopyAnswers(first.Answers, [scarcest]);
    }

    private Task BookAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        var search = new InstantSearch(buckets, clock, allOrNone, _lateness, request);

        // A search that will only find a refusal needs no turn. Otherwise a flood of such requests would fill the line.
        var left = request.From(clock.Now).MaxWaitTicks;
        var isHopeless = Array.Exists(request.Answers, answer => answer.Value.NeverFits || answer.Value.RetryAfterTicks > left);
        return isHopeless
            ? search.RunAsync(cancellationToken)
            : _searching.SearchAsync(request, () => search.RunAsync(cancellationToken), cancellationToken);
    }

    /// <summary>A lease has no instant that could be booked, so the caller waits for its leases and its other permits in turn.</summary>
    private async Task TakeWithLeasesAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        var leasePlaces = request.Where(place => request.Calls[place].IsLeased);
        var restPlaces = request.Where(place => !request.Calls[place].IsLeased);
        var leases = request.Only(leasePlaces);
        var rest = request.Only(restPlaces) with { Chains = request.Chains };
        Task[] looks = [allOrNone.PeekAsync(leases, cancellationToken), allOrNone.PeekAsync(rest, cancellationToken)];
        await Task.WhenAll(looks).ConfigureAwait(false);
        if (!rest.IsStopped && !Array.Exists(leases.Answers, answer => answer.Value.NeverFits))
        {
            await AlternateAsync(leases, rest, cancellationToken).ConfigureAwait(false);
        }

        request.CopyAnswers(leases.Answers, leasePlaces);
        request.CopyAnswers(rest.Answers, restPlaces);
        if (request.IsStopped)
        {
            await allOrNone.ShowLevelsAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A caller that waits here holds no lease meanwhile, which could expire, and which other keys may need. A caller that waits
    /// elsewhere needs its lease in the answer.
    /// </summary>
    private async Task AlternateAsync(BucketRequests leases, BucketRequests rest, CancellationToken cancellationToken)
    {
        var needsInstant = rest.WaitUntilDue && rest.DelayTicks > 0;
        while (true)
        {
            if (needsInstant && await TakeInTurnAsync(leases, rest, cancellationToken).ConfigureAwait(false))
            {
                return;
            }

            await allOrNone.AcquireAsync(leases.From(clock.Now), cancellationToken).ConfigureAwait(false);
            if (leases.IsStopped)
            {
                return;
            }

            var taking = rest.WaitUntilDue
                ? TakeNowAsync(rest, cancellationToken)
                : TakeWithoutLeasesAsync(rest, cancellationToken);
            var isGranted = await KeepIfGrantedAsync(leases, taking, rest).ConfigureAwait(false);
            needsInstant = !isGranted && rest.WaitUntilDue && CanWait(rest);
            if (!needsInstant)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Lets one of equal callers book at a time. A caller that finds no lease at its instant goes later, and the bookings of the
    /// others would leave no room for that.
    /// </summary>
    /// <returns>See <see cref="TakeAtInstantAsync"/>.</returns>
    private async Task<bool> TakeInTurnAsync(BucketRequests leases, BucketRequests rest, CancellationToken cancellationToken)
    {
        if (!MustBookInTurn(leases, rest))
        {
            return await TakeAtInstantAsync(leases, rest, cancellationToken).ConfigureAwait(false);
        }

        var isFinal = false;
        await _leasing.SearchAsync(rest, TakeAsync, cancellationToken).ConfigureAwait(false);
        return isFinal;

        async Task TakeAsync() => isFinal = await TakeAtInstantAsync(leases, rest, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the other permits, and then takes the leases if they are free.</summary>
    /// <returns>Whether the answers are final. If not, the request holds nothing.</returns>
    private async Task<bool> TakeAtInstantAsync(BucketRequests leases, BucketRequests rest, CancellationToken cancellationToken)
    {
        // Free permits are taken after the leases. Two callers that took them in opposite orders would refuse each other again and again.
        rest.Chains?.Restart();
        await allOrNone.PeekAsync(rest.From(clock.Now), cancellationToken).ConfigureAwait(false);
        if (!rest.IsStopped && rest.DelayTicks == 0)
        {
            return false;
        }

        await BookAsync(rest, cancellationToken).ConfigureAwait(false);
        if (rest.IsStopped)
        {
            return true;
        }

        var isGranted = await KeepIfGrantedAsync(rest, WaitAndLeaseAsync(), leases).ConfigureAwait(false);
        return isGranted || !CanWait(leases);

        async Task WaitAndLeaseAsync()
        {
            if (rest.DelayTicks > 0)
            {
                var dueAt = Ticks.Add(clock.Now, rest.DelayTicks);
                await GrantedWait.UntilAsync(clock.Time, clock, dueAt, cancellationToken).ConfigureAwait(false);
                rest.ShortenDelays(0);
            }

            await TakeNowAsync(leases, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Awaits the answers to the second part of a request, and gives the first part back unless they allow it.</summary>
    private async Task<bool> KeepIfGrantedAsync(BucketRequests first, Task taking, BucketRequests second)
    {
        var dueAt = Ticks.Add(clock.Now, first.DelayTicks);
        await taking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isGranted = taking.IsCompletedSuccessfully && !second.IsStopped;
        if (!isGranted)
        {
            var isRefused = taking.IsCompletedSuccessfully && !second.HasFailure;
            var overdue = _lateness.FindOverdue(first, dueAt);
            await allOrNone.ReturnAllAsync(first, isRefused ? WithdrawCause.Refused : WithdrawCause.Failed, overdue).ConfigureAwait(false);
        }

        await taking.ConfigureAwait(false);
        return isGranted;
    }
}
