using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Client.Buckets;

/// <summary>Charges the balances of requests after their other rules have allowed them.</summary>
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
        // The balances first show their levels, so that a request without credits soon gives its other permits back.
        var first = requests.SelectMany(all.PlacesOf).Select(place => (place, IsBalance(place) ? 0 : all.Calls[place].Permits));
        await AskAsync([.. first]).ConfigureAwait(false);
        if (Array.TrueForAll(requests, all.IsRefused))
        {
            return;
        }

        // The balance of a refused request is read again, to show what the requests before it have left.
        var balances = new List<(int Place, long Permits)>();
        foreach (var places in requests.Select(all.PlacesOf))
        {
            var isRefused = places.Exists(place => !IsBalance(place) && all.Stops(place));
            balances.AddRange(places.Where(IsBalance).Select(place => (place, isRefused ? 0 : all.Calls[place].Permits)));
        }

        await AskAsync(balances).ConfigureAwait(false);
    }

    private static bool IsBalance(in BucketCall call) => call.Rule is { Limit: CreditsSpec, Mode: RuleMode.Enforce };

    private bool IsBalance(int place) => IsBalance(all.Calls[place]);

    private async Task AskAsync(List<(int Place, long Permits)> calls)
    {
        await ask(calls).ConfigureAwait(false);
        foreach (var (place, permits) in calls)
        {
            if (permits == 0)
            {
                ShowShortage(place);
            }
        }
    }

    /// <summary>Turns the level of a balance into a refusal if it could not have paid.</summary>
    private void ShowShortage(int place)
    {
        var level = all.Answers[place].Value;
        if (level.IsAllowed && level.Remaining < all.Calls[place].Permits)
        {
            all.Answers[place] = new(LimiterDecision.TooLarge(level.Limit, level.Remaining, level.ResetAfterTicks));
        }
    }
}
