using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Rules;

namespace Throttle.Server.ForwardAuth;

/// <summary>Decides a request under every reading of its path. It counts once in each bucket that any reading has, or in none.</summary>
internal sealed class ReadingsThrottle(IThrottle throttle, IRules rules)
{
    /// <param name="readings">One request for each reading, at least one.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public ValueTask<Decision> ReserveAsync(ThrottleRequest[] readings, CancellationToken cancellationToken) => readings is [var only]
        ? throttle.ReserveAsync(only, cancellationToken)
        : ReserveSeveralAsync(readings, cancellationToken);

    private async ValueTask<Decision> ReserveSeveralAsync(ThrottleRequest[] readings, CancellationToken cancellationToken)
    {
        var set = rules.Current;
        var matched = readings.Select(request => Match(set, request)).OrderByDescending(reading => reading.Buckets.Length).ToArray();

        // The server may refuse requests that match no rule.
        if (matched[^1] is { Buckets: [], Request: var unmatched })
        {
            var peeked = await throttle.PeekAsync(unmatched, cancellationToken).ConfigureAwait(false);
            if (!peeked.IsAllowed)
            {
                return await throttle.ReserveAsync(unmatched, cancellationToken).ConfigureAwait(false);
            }
        }

        var requests = RequestsFor(matched);
        if (requests is [var only])
        {
            return await throttle.ReserveAsync(only, cancellationToken).ConfigureAwait(false);
        }

        return Combine(await ReserveAllOrNoneAsync(requests, cancellationToken).ConfigureAwait(false));
    }

    private static Reading Match(RuleSet set, ThrottleRequest request)
    {
        int[]? several = null;
        var only = request.Rule is null ? set.MatchOnly(request.Attributes, out several) : set.IndexOf(request.Rule);
        var matching = (several ?? [only]).Where(index => index >= 0).Select(index => set.Rules[index]);
        return new(request, [.. matching.Select(rule => (rule.Id, rule.KeyOf(request.Attributes, missing: "")))]);
    }

    /// <summary>The first reading usually has all buckets. Any other bucket is asked by the name of its rule.</summary>
    private static List<ThrottleRequest> RequestsFor(Reading[] readings)
    {
        List<ThrottleRequest> requests = [readings[0].Request];
        var asked = readings[0].Buckets.ToHashSet();
        foreach (var (request, buckets) in readings)
        {
            requests.AddRange(buckets.Except(asked).Select(bucket => request with { Rule = bucket.Rule }));
            asked.UnionWith(buckets);
        }

        return requests;
    }

    private async Task<Decision[]> ReserveAllOrNoneAsync(List<ThrottleRequest> requests, CancellationToken cancellationToken)
    {
        Decision[] decisions = [.. await throttle.ReserveEachAsync(requests, cancellationToken).ConfigureAwait(false)];
        if (decisions.All(decision => decision.IsAllowed))
        {
            return decisions;
        }

        for (var i = 0; i < decisions.Length; i++)
        {
            if (decisions[i].IsAllowed)
            {
                // The permits go back even if the proxy has left.
                await throttle.ReturnAsync(decisions[i], CancellationToken.None).ConfigureAwait(false);
                decisions[i] = await throttle.PeekAsync(requests[i] with { Cost = 0 }, CancellationToken.None).ConfigureAwait(false);
            }
        }

        return decisions;
    }

    /// <summary>Returns the strictest decision, with the strictest answer of every other rule.</summary>
    private static Decision Combine(Decision[] decisions)
    {
        var isAllowed = decisions.All(decision => decision.IsAllowed);
        var deciding = Array.FindAll(decisions, decision => decision.IsAllowed == isAllowed && decision.Rule is not null);
        if (deciding.Length == 0)
        {
            return decisions.First(decision => decision.IsAllowed == isAllowed);
        }

        var decisive = deciding.Select(decision => decision.Single).Aggregate(Stricter);
        var others = decisions.SelectMany(decision => decision.Rules)
            .Where(answer => answer.Rule.Id != decisive.Rule.Id)
            .GroupBy(answer => answer.Rule.Id, (_, answers) => answers.Aggregate(Stricter), StringComparer.Ordinal);
        return Decision.Of(default, [decisive, .. others], decisive: 0, isAllowed, TimeSpan.Zero, deciding[0].At);
    }

    private static RuleDecision Stricter(RuleDecision one, RuleDecision other) => DecisionMaker.IsMoreDecisive(other, one) ? other : one;

    private sealed record Reading(ThrottleRequest Request, (string Rule, string Key)[] Buckets);
}
