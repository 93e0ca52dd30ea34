using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Answers a request that may wait under several rules, so that each of them holds at the instant when the caller goes.</summary>
internal sealed class JointWait(IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone)
{
    private readonly EqualRequests _searching = new(clock);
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

    /// <summary>Takes all permits of a request without leases, or none. The answers may have a delay, which is the same for all.</summary>
    public async Task TakeAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        await TakeNowAsync(request, cancellationToken).ConfigureAwait(false);
        if (request.IsStopped && request.CanWait)
        {
            await BookAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Takes all permits for the present instant, or none.</summary>
    public Task TakeNowAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        request.Chains?.Restart();
        var now = request with { MaxWaitTicks = Pause.ShortestWaitTicks };
        var mayRace = buckets.AreRemote && request.Calls.Count(call => call.IsTimed) > 1;
        return _searching.TakeAsync(request, AskAsync);

        Task AskAsync() =>
            mayRace ? TakeScarcestFirstAsync(now, cancellationToken) : allOrNone.AcquireAsync(now, cancellationToken).AsTask();
    }

    /// <summary>Takes all permits for the first instant at which every bucket has room, or none.</summary>
    public Task BookAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        var search = new InstantSearch(buckets, clock, allOrNone, _lateness, request);

        // A search that will only find a refusal needs no turn. Otherwise a flood of such requests would fill the line.
        var left = request.From(clock.Now).MaxWaitTicks;
        var isHopeless = Array.Exists(request.Answers, answer => answer.Value.NeverFits || answer.Value.RetryAfterTicks > left);
        return isHopeless
            ? search.RunAsync(cancellationToken)
            : _searching.SearchAsync(request, () => search.RunAsync(cancellationToken), cancellationToken);
    }

    /// <summary>Awaits the answers to the second part of a request, and gives the first part back unless they allow it.</summary>
    public async Task<bool> KeepIfGrantedAsync(BucketRequests first, Task taking, BucketRequests second)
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

    /// <summary>
    /// If a batch asked all buckets at once, refused callers would hold their permits for a moment. Callers of other processes would
    /// find those buckets empty, and book later instants than they need.
    /// </summary>
    private async Task TakeScarcestFirstAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        var scarcest = request.Where(place => request.Calls[place].IsTimed).MinBy(place => request.Calls[place].Burst);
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
}
