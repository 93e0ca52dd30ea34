using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Lets a late caller with an id keep its payment and its hold while it waits for a new turn.</summary>
internal sealed class PaidCallers(IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone, Blocks blocks, NewTurns turns)
{
    private readonly Lateness _lateness = new(clock);

    /// <summary>Waits for a new turn. A refusal replaces the answers of the request, which then has no permits.</summary>
    /// <param name="asked">The request.</param>
    /// <param name="request">Its granted calls.</param>
    /// <param name="missedAt">The instant that the caller has missed.</param>
    /// <param name="deadline">The end of its wait.</param>
    /// <param name="cancellationToken">Ends the wait, and gives the permits back.</param>
    /// <returns>Whether the caller must ask again, because a block has begun. It then has no permits.</returns>
    public async ValueTask<bool> MustAskAgainAsync(
        ThrottleRequest asked, BucketRequests request, long missedAt, long deadline, CancellationToken cancellationToken)
    {
        var timed = request.Calls.Where((call, place) => call.IsTimed && request.PermitsOf(place) > 0);
        var rates = NewTurns.RatesOf(timed.Select(call => call.Rule), lateTicks: clock.Now - missedAt);
        Decision? turn;
        var mayGo = false;
        try
        {
            turn = rates.Count == 0 ? null : await WaitAsync(asked, request, rates, deadline, cancellationToken).ConfigureAwait(false);
            mayGo = turn is not { IsAllowed: false } && !blocks.Stop(asked, request.Calls);
        }
        finally
        {
            if (!mayGo)
            {
                var overdue = _lateness.FindOverdue(request, missedAt);
                await allOrNone.ReturnAllAsync(request, WithdrawCause.Refused, overdue).ConfigureAwait(false);
            }
        }

        request.ShortenDelays(0);
        if (turn is { IsAllowed: false })
        {
            CopyRefusals(turn, request);
        }

        return !mayGo && !request.IsRefused(Range.All);
    }

    private static void CopyRefusals(Decision turn, BucketRequests request)
    {
        foreach (var refusal in turn.Rules.Where(answer => !answer.IsAllowed))
        {
            foreach (var place in request.Where(place => request.Calls[place].Rule.Id == refusal.Rule.Id))
            {
                request.Answers[place] = refusal.Error is { } error ? Answer<LimiterDecision>.Failed(error) : new(refusal.Limiter);
            }
        }
    }

    private async Task<Decision?> WaitAsync(
        ThrottleRequest asked, BucketRequests request, List<string> rates, long deadline, CancellationToken cancellationToken)
    {
        var keeper = request.Once!.Keeper!;
        keeper.KeepUntilGranted();
        using var leases = new TurnLeases(buckets, clock, request);
        while (true)
        {
            var places = await leases.ReleaseAsync().ConfigureAwait(false);
            var turn = await turns.WaitAsync(asked, rates.Concat(places), deadline, cancellationToken).ConfigureAwait(false);
            if (turn is { IsAllowed: false })
            {
                return turn;
            }

            if (await leases.TryResumeAsync(turn).ConfigureAwait(false))
            {
                keeper.KeepGranted(delayTicks: 0);
                return turn;
            }
        }
    }
}
