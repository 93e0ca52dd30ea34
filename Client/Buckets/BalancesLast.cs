using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <summary>Asks the balances of requests after their other rules, and charges only the requests that those rules allow.</summary>
/// <remarks>A charge without an id cannot be taken back if its answer is lost. Other permits refill.</remarks>
/// <param name="all">The requests, which receive the answers.</param>
/// <param name="ask">Sends the calls at some indexes together, with these permits. Each bucket gets its calls in order.</param>
internal sealed class BalancesLast(BucketRequests all, Func<List<(int Place, long Permits)>, Task> ask)
{
    /// <summary>Whether a request has a balance and another kind of limit.</summary>
    public static bool IsNeeded(BucketRequests all, Range[] requests)
    {
        foreach (var request in requests)
        {
            var calls = all.Calls.AsSpan(request);
            var balances = 0;
            foreach (ref readonly var call in calls)
            {
                balances += IsBalance(call) ? 1 : 0;
            }

            if (balances > 0 && balances < calls.Length)
            {
                return true;
            }
        }

        return false;
    }

    public async Task AnswerAsync(Range[] requests)
    {
        var others = requests.SelectMany(all.PlacesOf).Where(place => !IsBalance(place));
        await ask([.. others.Select(place => (place, all.Calls[place].Permits))]).ConfigureAwait(false);

        // The balance of a refused request is asked for no permits, so it shows its level and follows the request's plan.
        var balances = new List<(int Place, long Permits)>();
        foreach (var places in requests.Select(all.PlacesOf))
        {
            var isRefused = places.Exists(place => !IsBalance(place) && all.Stops(place));
            balances.AddRange(places.Where(IsBalance).Select(place => (place, isRefused ? 0 : all.Calls[place].Permits)));
        }

        await ask(balances).ConfigureAwait(false);
        foreach (var (place, permits) in balances)
        {
            if (permits == 0)
            {
                ShowShortage(place);
            }
        }
    }

    private static bool IsBalance(in BucketCall call) => call.Rule is { Limit: CreditsSpec, Mode: RuleMode.Enforce };

    private bool IsBalance(int place) => IsBalance(all.Calls[place]);

    /// <summary>Lets a balance refuse, too, if it could not have paid. The caller then knows that no wait helps.</summary>
    private void ShowShortage(int place)
    {
        var level = all.Answers[place].Value;
        if (level.IsAllowed && level.Remaining < all.Calls[place].Permits)
        {
            all.Answers[place] = new(LimiterDecision.TooLarge(level.Limit, level.Remaining, level.ResetAfterTicks));
        }
    }
}
