using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>A <see cref="JointWait"/> with leases. A lease cannot be booked, so the caller waits for it and the rest in turn.</summary>
internal sealed class LeaseWait(MonotonicClock clock, AllOrNone allOrNone, JointWait jointWait, OtherProcesses others)
{
    private readonly EqualRequests _leasing = new(clock);

    /// <summary>Takes all permits of a request with leases, or none.</summary>
    public async Task TakeAsync(BucketRequests request, CancellationToken cancellationToken)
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

    /// <summary>Whether a caller that goes a little after its instant needs room that other bookings would have taken.</summary>
    private static bool MustBookInTurn(BucketRequests leases, BucketRequests rest)
    {
        // A wait queue that is shorter than the callers with a lease must know all of them, so that it can refuse the excess.
        var atOnce = leases.Calls.Min(call => call.Burst);
        var countsWaiters = Array.Exists(rest.Calls, call => WaitersOf(call.Rule.Limit) < atOnce);
        return !countsWaiters && Array.Exists(rest.Calls, CountsInstants);
    }

    private static bool CountsInstants(BucketCall call) =>
        call.IsTimed && call.Rule.Limit is not (FixedWindowSpec { Anchor: not WindowAnchor.FirstUse } or SlidingWindowSpec);

    private static long WaitersOf(LimiterSpec limit) => limit switch
    {
        QueueSpec queue => queue.Capacity,
        SpacingSpec spacing => spacing.Reservations,
        _ => long.MaxValue,
    };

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
                ? jointWait.TakeNowAsync(rest, cancellationToken)
                : jointWait.TakeAsync(rest, cancellationToken);
            var isGranted = await jointWait.KeepIfGrantedAsync(leases, taking, rest).ConfigureAwait(false);
            needsInstant = !isGranted && rest.WaitUntilDue && rest.CanWait;
            if (!needsInstant)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Lets equal callers book one at a time. A caller that finds no lease at its instant goes later, and the bookings of the
    /// others would leave no room for that.
    /// </summary>
    /// <returns>See <see cref="TakeAtInstantAsync"/>.</returns>
    private async Task<bool> TakeInTurnAsync(BucketRequests leases, BucketRequests rest, CancellationToken cancellationToken)
    {
        rest.Once?.Keeper?.KeepUntilGranted();
        if (!MustBookInTurn(leases, rest))
        {
            return !await IsFreeAsync(rest, cancellationToken).ConfigureAwait(false)
                && await TakeAtInstantAsync(leases, rest, turn: null, cancellationToken).ConfigureAwait(false);
        }

        var isFinal = false;
        await _leasing.SearchAsync(rest, TakeTurnAsync, cancellationToken).ConfigureAwait(false);
        return isFinal;

        async Task TakeTurnAsync()
        {
            if (await IsFreeAsync(rest, cancellationToken).ConfigureAwait(false))
            {
                return;
            }

            using var turn = await others.TakeBookingTurnAsync(rest, cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            if (turn is null || !await IsFreeAsync(rest, cancellationToken).ConfigureAwait(false))
            {
                isFinal = await TakeAtInstantAsync(leases, rest, turn, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Free permits are taken after the leases. Callers with opposite orders would keep refusing each other.</summary>
    private async Task<bool> IsFreeAsync(BucketRequests rest, CancellationToken cancellationToken)
    {
        rest.Chains?.Restart();
        await allOrNone.PeekAsync(rest.From(clock.Now), cancellationToken).ConfigureAwait(false);
        return !rest.IsStopped && rest.DelayTicks == 0;
    }

    /// <summary>Waits for the other permits, and then takes the leases if they are free.</summary>
    /// <returns>Whether the answers are final. If not, the request holds nothing.</returns>
    private async Task<bool> TakeAtInstantAsync(
        BucketRequests leases, BucketRequests rest, ITurn? turn, CancellationToken cancellationToken)
    {
        await jointWait.BookAsync(rest, cancellationToken).ConfigureAwait(false);
        if (rest.IsStopped)
        {
            return true;
        }

        turn?.Keep(Ticks.ToTimeSpan(rest.DelayTicks));
        var isGranted = await jointWait.KeepIfGrantedAsync(rest, WaitAndLeaseAsync(), leases).ConfigureAwait(false);
        return isGranted || !leases.CanWait;

        async Task WaitAndLeaseAsync()
        {
            if (rest.DelayTicks > 0)
            {
                var dueAt = Ticks.Add(clock.Now, rest.DelayTicks);
                await GrantedWait.UntilAsync(clock.Time, clock, dueAt, cancellationToken).ConfigureAwait(false);
                rest.ShortenDelays(0);
            }

            await allOrNone.AcquireAsync(leases with { MaxWaitTicks = 0 }, cancellationToken).ConfigureAwait(false);
        }
    }
}
