using System.Runtime.InteropServices;

namespace Throttle.Core.Engine;

/// <content>
/// Answers several requests. Those that need only one call to each bucket are sent together; the others are answered one by one.
/// </content>
public sealed partial class ThrottleEngine
{
    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(
        IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(requests);
        var decisions = new Decision[requests.Count];
        using var span = ThrottleTraces.StartDecision();
        span?.SetTag("throttle.requests", requests.Count);
        var startedAt = StartTiming(requests.Count > 0);
        try
        {
            await AskEachAsync(requests, [.. Enumerable.Range(0, requests.Count)], decisions, cancellationToken).ConfigureAwait(false);
            if (startedAt is not null)
            {
                Observed(decisions[0], span: null, startedAt);
            }

            return decisions;
        }
        catch
        {
            // The caller gets no decision, so none may keep its permits.
            foreach (var taken in decisions.OfType<Decision>().Reverse())
            {
                await ReturnAsync(taken.AsUnseen(), CancellationToken.None).ConfigureAwait(false);
            }

            throw;
        }
    }

    private static bool Share(BucketCall[] some, BucketCall[] others) =>
        Array.Exists(some, a => Array.Exists(others, b => OverflowChains.SharePayer(a, b) && a.Key == b.Key));

    /// <summary>
    /// Whether a request names another plan for a bucket than the request before. It must then wait for that one: permits that a refused request
    /// gives back after the change would count under the wrong limit.
    /// </summary>
    /// <param name="calls">The calls of the request.</param>
    /// <param name="plans">The plan that was last named for each bucket. The request's plans are added.</param>
    private static bool ChangesPlan(BucketCall[] calls, ref Dictionary<(int, string), string?>? plans)
    {
        var isChanged = false;
        foreach (var call in calls)
        {
            if (call.Set.Rules[call.Index].Plans is not null)
            {
                ref var plan = ref CollectionsMarshal.GetValueRefOrAddDefault(plans ??= [], (call.Index, call.Key), out var isKnown);
                isChanged |= isKnown && plan != call.Caller;
                plan = call.Caller;
            }
        }

        return isChanged;
    }

    /// <summary>Answers the requests at <paramref name="places"/>, in order, and stores each decision at the same index.</summary>
    private async Task AskEachAsync(IReadOnlyList<ThrottleRequest> requests, List<int> places, Decision[] decisions, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var (underWay, together) = (new List<(Task Asking, BucketCall[] Calls)>(), new List<(int Place, BucketCall[] Calls)>());
        Dictionary<(int, string), string?>? plans = null;
        foreach (var (place, calls) in DecideFirstDirectly(requests, places, decisions))
        {
            var needsMore = OverflowChains.AreNeeded(calls) || WrittenKeys.AreOpen(calls);
            var isPlain = (IsPlain(requests[place]) && !needsMore) || calls.Length == 0;
            if (isPlain ? ChangesPlan(calls, ref plans) : together.Exists(earlier => Share(earlier.Calls, calls)))
            {
                await StartTogetherAsync().ConfigureAwait(false);
            }

            if (isPlain)
            {
                together.Add((place, calls));
                continue;
            }

            // A request that waits for a lease does not delay others.
            await ForEarlierAsync(calls).ConfigureAwait(false);
            underWay.Add((AskApartAsync(place, calls), AllOrNone.WaitsForLeases(calls, requests[place].MaxWait.Ticks) ? [] : calls));
        }

        await StartTogetherAsync().ConfigureAwait(false);
        await Task.WhenAll(underWay.Select(each => each.Asking)).ConfigureAwait(false);

        async Task StartTogetherAsync()
        {
            var (batch, end) = (together, 0);
            if (batch.Count == 0)
            {
                return;
            }

            var all = new BucketRequests([.. batch.SelectMany(each => each.Calls)], [.. batch.Select(each => end..(end += each.Calls.Length))]);
            together = [];
            await ForEarlierAsync(all.Calls).ConfigureAwait(false);
            underWay.Add((AskTogetherAsync(requests, batch.ConvertAll(each => each.Place), all, decisions, cancellationToken), all.Calls));
        }

        // Calls to other machines may overtake one another. The exceptions are thrown after all requests were sent.
        async Task ForEarlierAsync(BucketCall[] calls) => await Task.WhenAll(
            underWay.Where(earlier => !earlier.Asking.IsCompleted && Share(earlier.Calls, calls)).Select(earlier => earlier.Asking))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task AskApartAsync(int place, BucketCall[] calls)
        {
            try
            {
                decisions[place] = await AskBucketsAsync(requests[place], calls, waitUntilDue: false, cancellationToken).ConfigureAwait(false);
            }
            catch (ArgumentException e) when (e is not ArgumentNullException)
            {
                // The rules changed in the meantime, and the request is invalid under the new ones.
                throw new InvalidRequestsException([new RequestFault(place, e)]);
            }
        }
    }

    private async Task AskTogetherAsync(
        IReadOnlyList<ThrottleRequest> requests, List<int> places, BucketRequests all, Decision[] decisions, CancellationToken cancellationToken)
    {
        // A batch that has started runs to its end. No call waits, so there is no reason to cancel and give permits back.
        cancellationToken.ThrowIfCancellationRequested();
        await _enforcement.AnswerAsync(all, waiter: null, CancellationToken.None).ConfigureAwait(false);
        for (var i = 0; i < places.Count; i++)
        {
            decisions[places[i]] = _decisions.Decide(requests[places[i]], all.Calls.AsSpan(all.Requests[i]), all.Answers.AsSpan(all.Requests[i]))!;
        }

        if (places.FindAll(place => decisions[place] is null) is [_, ..] stale)
        {
            await AskEachAsync(requests, stale, decisions, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Decides requests by direct calls, up to the first that needs more. Later ones may need the same bucket, and must not overtake it.</summary>
    /// <returns>The remaining requests with their calls.</returns>
    private List<(int Place, BucketCall[] Calls)> DecideFirstDirectly(IReadOnlyList<ThrottleRequest> requests, List<int> places, Decision[] decisions)
    {
        var (matched, rest) = (MatchEach(requests, places), new List<(int, BucketCall[])>());
        for (var i = 0; i < matched.Length; i++)
        {
            ref readonly var each = ref matched[i];
            if (rest.Count == 0 && TryDecideAll(requests[places[i]], each.Several ?? new ReadOnlySpan<BucketCall>(in each.Only)) is { } decision)
            {
                decisions[places[i]] = decision;
            }
            else
            {
                rest.Add((places[i], each.Several ?? [each.Only]));
            }
        }

        return rest;
    }

    /// <summary>Matches all requests before the first one is sent, so that invalid requests are found before any permits are taken.</summary>
    private (BucketCall[]? Several, BucketCall Only)[] MatchEach(IReadOnlyList<ThrottleRequest> requests, List<int> places)
    {
        var (set, matched, faults) = (_rules.Current, new (BucketCall[]? Several, BucketCall Only)[places.Count], new List<RequestFault>());
        for (var i = 0; i < matched.Length; i++)
        {
            try
            {
                matched[i].Several = _matcher.MatchOnly(set, requests[places[i]], out matched[i].Only);
            }
            catch (ArgumentException e) when (e is not ArgumentNullException)
            {
                faults.Add(new(places[i], e));
            }
        }

        return faults.Count == 0 ? matched : throw new InvalidRequestsException(faults);
    }
}
