using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Gives each request the permits of all its rules or of none, as if one request came after the other.</summary>
/// <remarks>
/// Buckets in one process do that themselves, under their locks. Other buckets are asked at once, and the grants of a refused request go back. A
/// cluster charges a balance after the other rules. A request with an id, or one that waits for a lease, asks its buckets in turn.
/// Overflow chains pay last. A request that another rule refuses thus never holds a quota for a moment, which would make a concurrent
/// request pay from a balance.
/// </remarks>
internal sealed class AllOrNone(IBuckets buckets, MonotonicClock clock)
{
    /// <summary>Whether a request waits in line for leases before it takes its other permits.</summary>
    public static bool WaitsForLeases(BucketCall[] calls, long maxWaitTicks) =>
        maxWaitTicks > 0 && Array.Exists(calls, call => call.IsLeased);

    /// <summary>Answers requests whose rules are all enforced. It waits only for leases; see <see cref="WaitUntilDueAsync"/>.</summary>
    public ValueTask AcquireAsync(BucketRequests all, CancellationToken cancellationToken) =>
        all.Chains is null ? AcquireCallsAsync(all, cancellationToken) : AcquireWithChainsAsync(all, cancellationToken);

    /// <inheritdoc cref="InTurnAcquisition.RunAsync"/>
    public ValueTask AcquireInTurnAsync(BucketRequests all, CancellationToken cancellationToken) =>
        new InTurnAcquisition(buckets, clock, this, all).RunAsync(cancellationToken);

    /// <summary>Asks all buckets at once, and gives back the permits of refused requests.</summary>
    public async ValueTask AcquireAtOnceAsync(BucketRequests all, CancellationToken cancellationToken)
    {
        // The first request of a round is always final, and most lists need one round.
        var open = all.Requests;
        while (open.Length > 0)
        {
            var isFinal = await buckets.AnswerAsync(all, open, cancellationToken).ConfigureAwait(false);
            if (isFinal || !IsAnyRefusedInPart(all, open))
            {
                return;
            }

            open = await ReviewAsync(all, open).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Gives back all permits of a single request, also those of its chains.</summary>
    /// <param name="all">The request.</param>
    /// <param name="cause">The reason.</param>
    /// <param name="overdue">See <see cref="ReturnUnusedAsync"/>.</param>
    public async Task ReturnAllAsync(BucketRequests all, WithdrawCause cause, List<int> overdue)
    {
        if (all.Chains is { } chains)
        {
            await chains.ReturnAsync().ConfigureAwait(false);
        }

        await ReturnUnusedAsync(all, all.PlacesOf(Range.All), cause, overdue).ConfigureAwait(false);
    }

    /// <summary>Gives back the permits of some calls of a single request.</summary>
    /// <param name="all">The request.</param>
    /// <param name="places">The indexes of the calls.</param>
    /// <param name="cause">The reason.</param>
    /// <param name="overdue">The calls whose instants are long past. The part of their permits that has refilled stays taken.</param>
    public async Task ReturnUnusedAsync(BucketRequests all, List<int> places, WithdrawCause cause, List<int> overdue)
    {
        await Task.WhenAll(overdue.Intersect(places).Select(place => ReturnOverdueAsync(all, place))).ConfigureAwait(false);
        await ReturnAsync(all, [.. places.Except(overdue)], cause).ConfigureAwait(false);
    }

    /// <summary>Gives the permits of calls back, the newest first. Their answers then show the state of their buckets.</summary>
    /// <returns>The state of each bucket that took permits back.</returns>
    public async Task<Dictionary<(int, string), LimiterDecision>> ReturnAsync(BucketRequests all, List<int> places, WithdrawCause cause = WithdrawCause.Failed)
    {
        if (all.Once is { } once)
        {
            // A request with an id must end even if its limit keeps the permits. Otherwise it would get the same grant again.
            foreach (var i in Enumerable.Reverse(places))
            {
                await once.WithdrawAsync(all.Calls[i], cause).ConfigureAwait(false);
            }

            return [];
        }

        List<int> granted = [.. places.Where(i => all.PermitsOf(i) > 0).Reverse()];
        var states = await buckets.ReturnAsync(all, granted).ConfigureAwait(false);
        var present = granted.Where(i => states[i].IsAnswered).GroupBy(all.BucketOf, i => states[i].Value)
            .ToDictionary(bucket => bucket.Key, bucket => bucket.MaxBy(state => state.Remaining));
        foreach (var i in places.Where(i => all.Answers[i].IsAnswered))
        {
            var answer = all.Answers[i].Value;
            if (present.TryGetValue(all.BucketOf(i), out var state) && (answer.IsAllowed || state.Remaining >= all.Calls[i].Permits))
            {
                all.Answers[i] = new(state);
            }
            else if (answer.IsAllowed)
            {
                all.Answers[i] = new(LimiterDecision.Allowed(answer.Limit, answer.Remaining, 0, answer.ResetAfterTicks, default));
            }
        }

        return present;
    }

    /// <summary>Replaces some answers by those that the calls would get now, or by the plain state of their buckets.</summary>
    public Task PeekAsync(BucketRequests all, List<int> places, bool isWithPermits, CancellationToken cancellationToken) => Task.WhenAll(
        places.Select(async i =>
        {
            var peeking = isWithPermits
                ? buckets.PeekAsync(all.Calls[i], all.MaxWaitTicks, all.Once, cancellationToken)
                : buckets.RunAsync(all.Calls[i], new PeekOp(0), cancellationToken);
            all.Answers[i] = await peeking.ConfigureAwait(false);
        }));

    /// <summary>Gives a single request and its chains the answers that they would get now. A failure stays.</summary>
    public async Task PeekAsync(BucketRequests all, CancellationToken cancellationToken)
    {
        var places = all.Where(place => all.Answers[place].Error is null);
        await PeekAsync(all, places, isWithPermits: true, cancellationToken).ConfigureAwait(false);
        if (all.Chains is { } chains)
        {
            await chains.PeekAsync(all, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lets the buckets that would have granted a stopped request show their state.</summary>
    public Task ShowLevelsAsync(BucketRequests all, CancellationToken cancellationToken) =>
        PeekAsync(all, all.Where(place => all.Answers[place].IsGranted()), isWithPermits: false, cancellationToken);

    private static bool IsAnyRefusedInPart(BucketRequests all, Range[] requests) => Array.Exists(
        requests, request => all.Calls.AsSpan(request).Length > 1 && all.IsRefused(request) && all.PlacesOf(request).Exists(i => all.PermitsOf(i) > 0));

    private ValueTask AcquireCallsAsync(BucketRequests all, CancellationToken cancellationToken) =>
        all.Once is not null || WaitsForLeases(all.Calls, all.MaxWaitTicks)
            ? AcquireInTurnAsync(all, cancellationToken)
            : AcquireAtOnceAsync(all, cancellationToken);

    private async ValueTask AcquireWithChainsAsync(BucketRequests all, CancellationToken cancellationToken)
    {
        if (all.Calls.Length > 0)
        {
            await AcquireCallsAsync(all, cancellationToken).ConfigureAwait(false);
        }

        if (all.IsRefused(Range.All))
        {
            return;
        }

        var isPaid = false;
        try
        {
            isPaid = await all.Chains!.TakeAsync(all, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (!isPaid)
            {
                var cause = all.Chains!.HasFailure ? WithdrawCause.Failed : WithdrawCause.Refused;
                await ReturnAllAsync(all, cause, overdue: []).ConfigureAwait(false);
            }
        }
    }

    private Task ReturnOverdueAsync(BucketRequests all, int place)
    {
        if (all.Once is { } once)
        {
            return once.WithdrawAsync(all.Calls[place], WithdrawCause.Overdue);
        }

        return buckets.RunAsync(all.Calls[place], ReturnOp.OfOverdue(all.Answers[place].Value), CancellationToken.None).AsTask();
    }

    /// <summary>Waits for the granted instant, if the caller wants that. A cancellation gives all permits back.</summary>
    public async ValueTask WaitUntilDueAsync(BucketRequests all, CancellationToken cancellationToken)
    {
        if (all is { WaitUntilDue: true, MaxWaitTicks: > 0, Calls.Length: > 0 })
        {
            var waiting = GrantedWait.WaitAsync(all.Answers, clock.Now, clock.Time, clock, (place, _) => new(ReturnAsync(all, [place])), cancellationToken);
            (await waiting.ConfigureAwait(false)).CopyTo(all.Answers, 0);
        }
    }

    /// <summary>
    /// Gives back the permits of refused requests. A later request that was refused only for lack of such permits is asked again, with those behind
    /// it in its buckets.
    /// </summary>
    /// <returns>The requests to ask again.</returns>
    private async Task<Range[]> ReviewAsync(BucketRequests all, Range[] requests)
    {
        // The permits that go back to each bucket, and the buckets in which an earlier request is asked again.
        var (surplus, undecided) = (new Dictionary<(int, string), long>(), new HashSet<(int, string)>());
        var (again, back) = (new List<Range>(), new List<int>());
        long SurplusOf(int place) => surplus.GetValueOrDefault(all.BucketOf(place));
        foreach (var request in requests)
        {
            var places = all.PlacesOf(request);
            if (!all.IsRefused(request) && !places.Exists(i => undecided.Contains(all.BucketOf(i))))
            {
                places.FindAll(i => all.Answers[i].IsAnswered).ForEach(i => all.Answers[i] = new(all.Answers[i].Value.Plus(SurplusOf(i))));
                continue;
            }

            if (!places.Exists(i => all.Stops(i) && (!all.IsRefusal(i) || SurplusOf(i) == 0)))
            {
                again.Add(request);
                undecided.UnionWith(places.Select(all.BucketOf));
            }

            // A refusal that did not depend on such permits must stand, whatever comes back later.
            back.AddRange(places.Where(i => !all.IsRefusal(i) || SurplusOf(i) > 0));
            places.ForEach(i => surplus[all.BucketOf(i)] = SurplusOf(i) + all.PermitsOf(i));
        }

        await ReturnAsync(all, back).ConfigureAwait(false);
        return [.. again];
    }
}
