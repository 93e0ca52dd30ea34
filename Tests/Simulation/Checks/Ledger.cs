using Throttle.Core;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Knows every purchase, and compares the balances with them: nothing is charged twice, and nothing is forgotten.</summary>
internal sealed class Ledger
{
    private readonly SortedDictionary<string, long> _spent = new(StringComparer.Ordinal);
    private readonly List<Buy> _open = [];
    private readonly List<string> _violations = [];

    /// <summary>Buys something, and repeats each call until it has an answer.</summary>
    public async Task BuyAsync(Run run, Buy buy)
    {
        _open.Add(buy);
        var bought = await BuyOnceAsync(run, buy);
        if (bought.IsAllowed && buy.RepeatedAfter is { } pause)
        {
            // The caller has lost its notes, for example in a crash, and asks again.
            await run.PauseAsync(pause, $"{buy} again");
            if (await BuyOnceAsync(run, buy) is { IsAllowed: false } refused)
            {
                _violations.Add($"{buy}, gets it, and later gets for the same id: {refused}");
            }
        }

        if (bought.IsAllowed)
        {
            var settled = buy.Settled is { } price ? await run.RepeatAsync(buy.Caller, $"{buy}", node => SettleAsync(node.Throttle, bought, price)) : null;
            _spent[buy.Key] = _spent.GetValueOrDefault(buy.Key) + (settled?.Charged ?? buy.Price);
        }

        _open.Remove(buy);
    }

    /// <summary>Compares a balance with the purchases, after all of them have ended.</summary>
    public void Compare(string key, long remaining)
    {
        var expected = RuleChoice.Credits - _spent.GetValueOrDefault(key);
        if (remaining != expected)
        {
            _violations.Add($"The balance of '{key}' is {remaining}, but {expected} are left after all purchases");
        }
    }

    /// <summary>Returns the broken promises.</summary>
    public IEnumerable<string> Judge() => _violations.Concat(_open.Select(buy => $"{buy}, and never gets an answer"));

    private static Task<Decision> BuyOnceAsync(Run run, Buy buy) => run.RepeatAsync(buy.Caller, $"{buy}", async node =>
        await node.Throttle.AcquireAsync(new([("user", buy.Key)], buy.Price) { Rule = RuleChoice.Balance, Id = new($"{buy.Number}") }) is { Error: null } decision ? decision : null);

    private static async Task<Settled?> SettleAsync(IThrottle throttle, Decision bought, long price) =>
        await throttle.SettleAsync(bought.Hold!, price) is [{ Error: null } rule] ? new(rule.Settlement?.Charged) : null;

    private sealed record Settled(long? Charged);
}
