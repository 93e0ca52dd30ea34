using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Answers a request that may wait under several rules, so that each of them holds at the instant when the caller goes.</summary>
internal sealed class JointWait(IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone)
{
    // A timer cannot wait for much longer.
    private const long LongestTurnWait = 40 * TimeSpan.TicksPerDay;

    private readonly EqualRequests _searching = new();
    private readonly EqualRequests _leasing = new();

    /// <summary>Whether one bucket could make the caller wait while another one counts it too early.</summary>
    public static bool IsNeeded(BucketRequests request)
    {
        if (request.MaxWaitTicks == 0)
        {
            return false;
        }

        var timed = request.Calls.Count(call => call.IsTimed) + (request.Chains?.Heads.Count ?? 0);
        return timed > 1 || (timed == 1 && request.WaitUntilDue && Array.Exists(request.Calls, call => call.IsLeased));
    }

    /// <summary>Takes all permits or none. The answers may have a delay, which is the same for all.</summary>
    public Task TakeAsync(BucketRequests request, CancellationToken cancellationToken) => Array.Exists(request.Calls, call => call.IsLeased)
        ? TakeWithLeasesAsync(request, cancellationToken)
        : TakeWithoutLeasesAsync(request, cancellationToken);

    /// <summary>Whether a stopped request could get its permits later.</summary>
    private static bool CanWait(BucketRequests request) =>
        request.Where(request.Stops).TrueForAll(request.IsRefusal) && request.Chains?.Refusal is null or { IsAnswered: true };

    private async Task TakeWithoutLeasesAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        await TakeNowAsync(request, cancellationToken).ConfigureAwait(false);
        if (request.IsStopped && CanWait(request))
        {
            await BookAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }

    private ValueTask TakeNowAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        request.Chains?.Restart();
        return allOrNone.AcquireAsync(request with { MaxWaitTicks = 0 }, cancellationToken);
    }

    private Task BookAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        var search = new InstantSearch(buckets, clock, allOrNone, request);
        return _searching.RunAsync(request, () => search.RunAsync(cancellationToken), CancellationToken.None, cancellationToken);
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
                ? TakeNowAsync(rest, cancellationToken).AsTask()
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
    /// Lets one of equal callers book a sliding log at a time. A caller that finds no lease at its instant goes later, and bookings
    /// for the next window would leave no room for that.
    /// </summary>
    /// <returns>See <see cref="TakeAtInstantAsync"/>.</returns>
    private async Task<bool> TakeInTurnAsync(BucketRequests leases, BucketRequests rest, CancellationToken cancellationToken)
    {
        // A queue and a spacing limit the number of waiting callers, so they must know all of them.
        var countsWaiters = Array.Exists(rest.Calls, call => call.Rule.Limit is QueueSpec or SpacingSpec);
        var hasLog = Array.Exists(rest.Calls, call => call.Rule.Limit is SlidingLogSpec);
        if (countsWaiters || !hasLog)
        {
            return await TakeAtInstantAsync(leases, rest, cancellationToken).ConfigureAwait(false);
        }

        var left = Math.Min(rest.From(clock.Now).MaxWaitTicks, LongestTurnWait);
        using var deadline = new CancellationTokenSource(TimeSpan.FromTicks(left), clock.Time);
        var isFinal = false;
        await _leasing.RunAsync(rest, TakeAsync, deadline.Token, cancellationToken).ConfigureAwait(false);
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
        await taking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isGranted = taking.IsCompletedSuccessfully && !second.IsStopped;
        if (!isGranted)
        {
            var isRefused = taking.IsCompletedSuccessfully && !second.HasFailure;
            await allOrNone.ReturnAllAsync(first, isRefused ? WithdrawCause.Refused : WithdrawCause.Failed).ConfigureAwait(false);
        }

        await taking.ConfigureAwait(false);
        return isGranted;
    }
}
