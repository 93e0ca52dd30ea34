using System.Diagnostics.CodeAnalysis;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <content>
/// Answers several requests. Those without an id or a wait are sent together; the others are answered one by one.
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
        long? startedAt = requests.Count > 0 && _monitor is { IsTimingDue: true } ? _monitor.StartTiming() : null;
        try
        {
            await AskEachAsync(requests, [.. Enumerable.Range(0, requests.Count)], decisions, cancellationToken).ConfigureAwait(false);
            if (startedAt is { } start)
            {
                _instruments.RecordDuration(_monitor!.EndTiming(start, decisions[0].IsAllowed), decisions[0].IsAllowed);
            }

            return decisions;
        }
        catch
        {
            // The caller gets no decision, so none may keep its permits.
            for (var i = decisions.Length - 1; i >= 0; i--)
            {
                if (decisions[i] is { } taken)
                {
                    await WithdrawAsync(taken).ConfigureAwait(false);
                }
            }

            throw;
        }
    }

    /// <summary>Answers the requests at <paramref name="places"/>, in order, and stores each decision at the same index.</summary>
    private async Task AskEachAsync(
        IReadOnlyList<ThrottleRequest> requests, List<int> places, Decision[] decisions, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var all = MatchEach(requests, places);
        if (_distant is not null && Array.TrueForAll(all, static each => !each.IsApart))
        {
            await AskTogetherAsync(requests, all, CallsOf(all), decisions, cancellationToken).ConfigureAwait(false);
            return;
        }

        var answered = AnswerAtOnce(all, decisions);
        if (answered < all.Length)
        {
            await AskEachAsync(requests, all.AsMemory(answered), decisions, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Answers requests whose bucket answers at once, up to the first other request. Requests after that one may need the same bucket, so
    /// they must not overtake it.
    /// </summary>
    /// <returns>The number of requests answered.</returns>
    private int AnswerAtOnce(EachRequest[] all, Decision[] decisions)
    {
        var i = 0;
        for (; i < all.Length && all[i].Several is null && _buckets.TryAcquire(all[i].Only, out var answer); i++)
        {
            decisions[all[i].Place] = Decide(all[i].Only, answer);
        }

        return i;
    }

    private async Task AskEachAsync(
        IReadOnlyList<ThrottleRequest> requests, ReadOnlyMemory<EachRequest> all, Decision[] decisions, CancellationToken cancellationToken)
    {
        var underWay = new List<(Task Asking, BucketCall[] Calls)>();
        var together = new List<EachRequest>();
        for (var i = 0; i < all.Length; i++)
        {
            var asked = all.Span[i];
            if (!asked.IsApart)
            {
                together.Add(asked);
                continue;
            }

            // Requests for the same bucket are answered in order.
            if (together.Exists(earlier => Share(earlier.Several ?? [earlier.Only], asked.Several)))
            {
                await StartTogetherAsync().ConfigureAwait(false);
            }

            await ForEarlierAsync(underWay, asked.Several).ConfigureAwait(false);
            underWay.Add((
                AskApartAsync(requests[asked.Place], asked, decisions, cancellationToken),
                LeaseFirstAcquisition.IsNeeded(asked.Several, requests[asked.Place].MaxWait.Ticks) ? [] : asked.Several));
        }

        await StartTogetherAsync().ConfigureAwait(false);
        await Task.WhenAll(underWay.Select(u => u.Asking)).ConfigureAwait(false);

        async ValueTask StartTogetherAsync()
        {
            if (together.Count > 0)
            {
                var calls = CallsOf([.. together]);
                await ForEarlierAsync(underWay, calls).ConfigureAwait(false);
                underWay.Add((AskTogetherAsync(requests, [.. together], calls, decisions, cancellationToken), calls));
                together.Clear();
            }
        }
    }

    /// <summary>
    /// Waits for the answers to earlier requests for the same buckets, because calls to other machines may overtake one another. Requests
    /// that wait for a lease do not delay others.
    /// </summary>
    private static async ValueTask ForEarlierAsync(List<(Task Asking, BucketCall[] Calls)> underWay, BucketCall[] calls)
    {
        foreach (var (asking, earlier) in underWay)
        {
            if (!asking.IsCompleted && Share(earlier, calls))
            {
                // Its exception is thrown after all requests were sent.
                await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static bool Share(BucketCall[] some, BucketCall[] others) =>
        Array.Exists(some, a => Array.Exists(
            others, b => a.Index == b.Index && string.Equals(a.Key, b.Key, StringComparison.Ordinal)));

    private static BucketCall[] CallsOf(EachRequest[] asked)
    {
        var (calls, next) = (new BucketCall[asked.Sum(static each => each.Count)], 0);
        foreach (ref readonly var each in asked.AsSpan())
        {
            calls[next] = each.Only;
            each.Several?.CopyTo(calls, next);
            next += each.Count;
        }

        return calls;
    }

    private async Task AskTogetherAsync(
        IReadOnlyList<ThrottleRequest> requests,
        EachRequest[] asked,
        BucketCall[] calls,
        Decision[] decisions,
        CancellationToken cancellationToken)
    {
        var ranges = new Range[asked.Length];
        for (int i = 0, start = 0; i < asked.Length; i++)
        {
            ranges[i] = start..(start += asked[i].Count);
        }

        // A batch that has started runs to its end. No call waits, so there is no reason to cancel and give permits back.
        cancellationToken.ThrowIfCancellationRequested();
        var answers = await (_distant?.AcquireEachAsync(calls, ranges, _onLate, CancellationToken.None) ?? _buckets.AcquireEachAsync(calls, cancellationToken))
            .ConfigureAwait(false);
        var stale = new List<int>();
        for (var i = 0; i < asked.Length; i++)
        {
            if (Decide(calls.AsSpan(ranges[i]), answers.AsSpan(ranges[i])) is not { } decision)
            {
                stale.Add(asked[i].Place);
            }
            else
            {
                decisions[asked[i].Place] = decision;
            }
        }

        if (stale.Count > 0)
        {
            await AskEachAsync(requests, stale, decisions, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task AskApartAsync(
        ThrottleRequest request, EachRequest asked, Decision[] decisions, CancellationToken cancellationToken)
    {
        try
        {
            decisions[asked.Place] =
                await AskAsync(request, asked.Several!, waitUntilDue: false, cancellationToken).ConfigureAwait(false);
        }
        catch (ArgumentException e) when (e is not ArgumentNullException)
        {
            // The rules changed in the meantime, and the request is invalid under the new ones.
            throw new InvalidRequestsException([new RequestFault(asked.Place, e)]);
        }
    }

    /// <summary>
    /// Matches all requests before the first one is sent, so that invalid requests are found before any permits are taken.
    /// </summary>
    private EachRequest[] MatchEach(IReadOnlyList<ThrottleRequest> requests, List<int> places)
    {
        var set = _rules.Current;
        var all = new EachRequest[places.Count];
        var faults = new List<RequestFault>();
        for (var i = 0; i < all.Length; i++)
        {
            try
            {
                all[i] = Match(set, requests[places[i]], places[i]);
            }
            catch (ArgumentException e) when (e is not ArgumentNullException)
            {
                faults.Add(new RequestFault(places[i], e));
            }
        }

        return faults.Count == 0 ? all : throw new InvalidRequestsException(faults);
    }

    private EachRequest Match(RuleSet set, in ThrottleRequest request, int place)
    {
        Check(request);
        var index = request is { Id: null, MaxWait.Ticks: 0 } ? OnlyRule(set, request) : -1;
        if (index >= 0 && CallFor(set, index, request) is { Rule.Mode: RuleMode.Enforce } only)
        {
            return new(place, only, null, IsApart: false);
        }

        var calls = Match(set, request);
        return new(place, default, calls, IsApart: calls.Length == 0 || !IsDispatched(request));
    }

    /// <summary>One of several requests, with its only bucket or with all of its buckets.</summary>
    private readonly record struct EachRequest(
        int Place, BucketCall Only, BucketCall[]? Several, [property: MemberNotNullWhen(true, nameof(EachRequest.Several))] bool IsApart)
    {
        public int Count => Several?.Length ?? 1;
    }
}
