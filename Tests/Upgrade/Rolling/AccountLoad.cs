using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>
/// Orders, each with a purchase, a request and a hold. Everything has an id, so the balances are exact whatever calls fail. Earlier
/// orders are repeated and settled through other routes, and thus by other versions than the one that took them.
/// </summary>
internal sealed class AccountLoad(Clients clients) : ILoad
{
    private const int ActiveAccounts = 11;

    // Release 0.1.0 remembers the last 64 purchases of an account.
    private const int OrdersPerAccount = 40;

    private readonly List<Order> _orders = [];
    private readonly Random _random = new(1);

    public int StepsPerStage => ActiveAccounts * clients.RouteCount;

    public TimeSpan Pause => TimeSpan.FromMilliseconds(100);

    public async Task StepAsync(int step, Counts counts)
    {
        var order = new Order(step);
        await BuyAsync(order, step);
        await SpendAsync(order, step + 1, counts);
        order.Hold = (await clients.AcquireAsync(step + 2, order.HoldRequest)).Hold ?? throw new InvalidOperationException($"The hold of {order} was refused.");
        _orders.Add(order);

        // Every third hold stays open until all silos are replaced.
        var earlier = _orders[_random.Next(_orders.Count)];
        await RepeatAsync(earlier, step, counts);
        if (earlier.Number % 3 != 0)
        {
            await SettleAsync(earlier, step + 1, counts);
        }

        await CompareAsync(earlier.Account, step + 2, counts);
    }

    public async Task CheckAsync(Counts counts, Disruptions disruptions)
    {
        await Task.WhenAll(_orders.GroupBy(order => order.Account).Select(async (account, turn) =>
        {
            // Also before the repeats, which would make up for a lost order.
            await CompareAsync(account.Key, turn, counts);
            foreach (var order in account)
            {
                await RepeatAsync(order, order.Number + 3, counts);
                await SettleAsync(order, order.Number, counts);
            }

            await CompareAsync(account.Key, turn + 1, counts);
        }));
    }

    private async Task<CreditOutcome?> BuyAsync(Order order, int turn) => (await clients.CallAsync(
        $"the purchase of {order}", turn, route => route.Throttle.RunAsync("credits", order.Account, new CreditOp(order.Bought, $"purchase-{order.Number}")), answer => answer?.Error))?.Value.Outcome;

    private async Task SpendAsync(Order order, int turn, Counts counts)
    {
        foreach (var rule in new[] { "credits", "quota" })
        {
            var decision = await clients.AcquireAsync(turn, new([(rule, order.Account)], order.Spent) { Id = order.IdOf(rule) });
            counts.Require("Ids: requests granted, repeats included", $"{order}", decision.IsAllowed);
        }
    }

    private async Task RepeatAsync(Order order, int turn, Counts counts)
    {
        counts.Require("Ids: repeated purchases recognized", $"{order}", await BuyAsync(order, turn) == CreditOutcome.Repeated);
        await SpendAsync(order, turn, counts);
    }

    private async Task SettleAsync(Order order, int turn, Counts counts)
    {
        var rules = await clients.CallAsync(
            $"the settlement of {order}", turn, route => route.Throttle.SettleAsync(order.Hold, order.Actual), all => all.FirstOrDefault(rule => rule.Error is not null).Error);
        foreach (var id in new[] { "credits", "quota" })
        {
            var charged = rules.FirstOrDefault(rule => rule.Rule.Id == id).Settlement?.Charged ?? -1;
            counts.Compare($"Holds: permits charged, {(order.IsSettled ? "repeated" : "first")} settlement", $"{order}, {id}", order.Actual, charged);
        }

        order.IsSettled = true;
    }

    private async Task CompareAsync(string account, int turn, Counts counts)
    {
        var orders = _orders.FindAll(order => order.Account == account);
        var used = orders.Sum(order => order.Spent + (order.IsSettled ? order.Actual : Order.Estimate));
        var (credits, quota, leases) = (await InspectAsync("credits"), await InspectAsync("quota"), await InspectAsync("leases"));
        var subject = $"{account} after {_orders.Count} orders";
        counts.Compare("Accounts: balance of credits", subject, orders.Sum(order => order.Bought) - used, credits.Remaining);
        counts.Compare("Accounts: quota used", subject, used, quota.Limit - quota.Remaining);
        counts.Compare("Accounts: permits leased by open holds", subject, orders.Count(order => !order.IsSettled) * Order.Estimate, leases.Limit - leases.Remaining);

        Task<LimiterDecision> InspectAsync(string rule) => clients.InspectAsync(turn, rule, account);
    }

    private sealed class Order(int number)
    {
        public const long Estimate = 10;

        public int Number => number;

        public string Account { get; } = $"account-{number / (ActiveAccounts * OrdersPerAccount)}-{number % ActiveAccounts}";

        public long Bought => 200 + (number % 7);

        public long Spent => 1 + (number % 5);

        /// <summary>The real cost of the hold: nothing, less than the estimate, the same, or more.</summary>
        public long Actual => number % 17;

        public ThrottleRequest HoldRequest => new([("credits", Account), ("quota", Account), ("leases", Account)], Estimate) { Id = IdOf("hold") };

        public string Hold { get; set; } = "";

        public bool IsSettled { get; set; }

        public RequestId IdOf(string part) => new($"{part}-{number}") { Lifetime = TimeSpan.FromHours(1) };

        public override string ToString() => $"order {number} of {Account}";
    }
}
