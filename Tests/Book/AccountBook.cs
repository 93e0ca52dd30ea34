using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book;

/// <summary>A naive record of the amounts that every customer owns. It uses the product's types as data, and none of its arithmetic.</summary>
internal sealed class AccountBook(bool hasTokenBuckets, DateTimeOffset start)
{
    /// <summary>No step takes longer. No step runs this close to a deadline, so the book need not know the exact instant of a call.</summary>
    public static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(100);

    private readonly Dictionary<(string Rule, string Key), Account> _accounts = [];
    private readonly Dictionary<(string Rule, string Key), KeyOverride> _overrides = [];
    private readonly Dictionary<string, Subscription> _subscriptions = [];
    private readonly List<DateTimeOffset> _overrideEnds = [];
    private DateTimeOffset _crashedAt;

    public DateTimeOffset Now { get; private set; } = start;

    /// <summary>All versions of the rules, the oldest first.</summary>
    public List<Rule[]> Versions { get; } = [];

    public Rule[] Rules => Versions[^1];

    /// <summary>The customer with an overflow; null until it has its rules.</summary>
    public OverflowAccount? Overflow { get; set; }

    /// <summary>Whether another sequence has used the host, so that the rules have a past which the book lacks.</summary>
    public bool HasEarlierRules { get; set; }

    /// <summary>The latest instant from which the clock may have been set back.</summary>
    public DateTimeOffset ClockWasAt { get; private set; }

    public List<Sale> Sales { get; } = [];

    public IEnumerable<Account> Accounts => _accounts.Values;

    public IEnumerable<KeyOverride> Overrides => _overrides.Values;

    /// <summary>The instants at which something changes by itself. Months and billing periods end at midnight.</summary>
    public IEnumerable<DateTimeOffset> Deadlines => Sales.SelectMany(sale => new[] { sale.ExpiresAt, sale.ForgottenAt })
        .OfType<DateTimeOffset>().Concat(_overrideEnds).Concat([Today, Today.AddDays(1)]);

    /// <summary>The end of the last pause that an API has asked for.</summary>
    public DateTimeOffset PausedUntil { get; set; }

    private DateTimeOffset Today => new(Now.UtcDateTime.Date);

    /// <summary>Whether an override with this limit applies under a rule. Otherwise it rests.</summary>
    public static bool Fits(LimiterSpec limit, Rule rule) =>
        !limit.HasBuckets || rule.AllLimits.Any(own => own.GetType() == limit.GetType());

    /// <summary>Finds a rule by the id of its buckets, which a rename does not change.</summary>
    public Rule? Find(string? rule) => Array.Find(Rules, each => each.BucketsId == rule);

    public Subscription SubscriptionOf(string key) => _subscriptions.TryGetValue(key, out var known) ? known : _subscriptions[key] = new();

    /// <summary>Returns the accounts that a call concerns, each under its limit.</summary>
    public Line[] LinesOf(Customer customer) =>
        [.. Rules.Where(rule => customer.Rule is null || rule.BucketsId == customer.Rule).Select(rule => LineOf(rule, customer))];

    /// <summary>Whether an edit or an override may have moved a customer between a balance, a quota and no limit.</summary>
    public bool MayHaveChangedPayer(Customer customer)
    {
        var rules = Versions.Select(version => Array.Find(version, rule => rule.BucketsId == customer.Rule));
        var limits = rules.Select(rule => rule is null ? new UnlimitedSpec() : PlanOf(rule, customer))
            .Concat(AccountOf(customer.Rule!, customer.Key).PastOverrides);
        return HasEarlierRules || limits.DistinctBy(limit => (limit.HasBuckets, limit is CreditsSpec)).Count() > 1;
    }

    /// <summary>Returns the account that a credit or a debit reaches; null if the customer's plan is not prepaid. Only a prepaid override counts.</summary>
    public Line? PrepaidLineOf(Customer customer) => LinesOf(customer) switch
    {
        [{ Credits: not null } line] => line,
        [var line] when PlanOf(Find(customer.Rule)!, customer) is CreditsSpec plan => line with { Limit = plan },
        _ => null,
    };

    public void Sell(Customer customer, ThrottleRequest request, Decision decision, Line[] lines)
    {
        Array.ForEach(lines, line => line.Take(request.Cost));
        Charge[] charges = [.. lines.Where(line => line.Limit.HasBuckets).Select(line => new Charge(line, request.Cost, Now))];
        Array.ForEach(charges, charge => charge.Line.Account.Charges.Add(charge));
        Sales.Add(new(customer, request, decision, Now, lines, charges));
    }

    public void Edit(Rule[] rules)
    {
        foreach (var account in Accounts)
        {
            var last = Versions.SelectMany(version => version).Last(rule => rule.BucketsId == account.Rule);
            var next = Array.Find(rules, rule => rule.BucketsId == account.Rule);
            if (next is not null && !next.Key.Equals(last.Key))
            {
                // Under other key attributes a quota starts anew. With the earlier attributes, the earlier quota may come back.
                account.MayForgetQuota();
                account.Quota.MayResume();
            }

            if (!ReferenceEquals(next, Find(account.Rule)))
            {
                ChangeLimit(account, next);
            }
        }

        Versions.Add(rules);
    }

    public void Override(string rule, string key, KeyOverride? value)
    {
        _overrides.Remove((rule, key));
        if (value is not null)
        {
            _overrides.Add((rule, key), value with { Rule = rule });
            AccountOf(rule, key).PastOverrides.Add(value.Limit);
            _overrideEnds.AddRange(value.Until is { } until ? [until] : []);
        }

        ChangeLimit(AccountOf(rule, key), Find(rule));
    }

    public void MoveTo(DateTimeOffset now)
    {
        foreach (var sale in Sales.Where(sale => !sale.IsExpired && sale.ExpiresAt <= now))
        {
            sale.IsExpired = true;
            foreach (var charge in sale.Charges.Where(charge => charge.IsOpen && sale.Request.Id!.OnExpiry == OnExpiry.Return))
            {
                charge.Return(charge.Held, Now);
            }
        }

        Overrides.Where(each => each.Until <= now).ToList().ForEach(ended => Override(ended.Rule, ended.Key, null));
        Accounts.ToList().ForEach(account => account.Quota.Pass(Now, now));
        Now = now;
    }

    public void Crash()
    {
        _crashedAt = Now;
        Overflow?.Crash();
        Accounts.ToList().ForEach(account => account.Crash(Now));
        _subscriptions.Values.ToList().ForEach(subscription => subscription.Crash(Now));
    }

    /// <summary>Notes that all processes have stopped in good order, and have started again. That costs nothing.</summary>
    public void StartAnew(DateTimeOffset now)
    {
        foreach (var account in Accounts)
        {
            account.Quota.SetClockBack(Now - now);
        }

        ClockWasAt = Now > ClockWasAt ? Now : ClockWasAt;
        Now = now < Now ? now : Now;
    }

    /// <summary>Ends accounts for good, as a purge and an erasure do.</summary>
    public void End(Func<Account, bool> isMeant)
    {
        foreach (var account in Accounts.Where(isMeant))
        {
            account.Reset();
            account.LastReset = null;
        }
    }

    public void Erase(string key)
    {
        End(account => account.Key == key);
        _subscriptions.Remove(key);
        Overrides.Where(each => each.Key == key).ToList().ForEach(each => Override(each.Rule, key, null));
    }

    /// <summary>The rules fail closed, so a new bucket in memory may be presumed empty after a crash.</summary>
    public void AllowForPresumedUse(Account account)
    {
        if (Now - _crashedAt < LongestStep && Find(account.Rule) is { } rule)
        {
            var limits = rule.AllLimits.Append(_overrides.GetValueOrDefault((account.Rule, account.Key))?.Limit);
            account.Quota.MayTake(limits.Max(limit => limit is { HasBuckets: true, RefillTicks: <= TimeSpan.TicksPerMinute } ? limit.Quota.Permits : 0));
        }
    }

    private static void ChangeLimit(Account account, Rule? rule)
    {
        account.DoubtCharges();
        if (rule?.OnChange == OnChange.Reset)
        {
            account.MayForgetQuota();
        }
    }

    private static LimiterSpec PlanOf(Rule rule, Customer customer) => rule.Plans?.All.FirstOrDefault(plan => plan.Value == customer.Plan)?.Limit ?? rule.Limit;

    private Line LineOf(Rule rule, Customer customer)
    {
        var account = AccountOf(rule.BucketsId, customer.Key);
        var limit = _overrides.TryGetValue((rule.BucketsId, customer.Key), out var own) && Fits(own.Limit, rule) ? own.Limit : PlanOf(rule, customer);
        if (limit != account.LastLimit || rule.OnChange == OnChange.Reset)
        {
            ChangeLimit(account, rule);
        }

        AllowForPresumedUse(account);
        account.LastLimit = limit;
        return new(account, limit);
    }

    private Account AccountOf(string rule, string key) =>
        _accounts.TryGetValue((rule, key), out var account) ? account : _accounts[(rule, key)] = new(rule, key, hasTokenBuckets);
}
