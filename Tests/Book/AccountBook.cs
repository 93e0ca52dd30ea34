using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book;

/// <summary>A naive record of the amounts that every customer owns. It uses the product's types as data, and none of its arithmetic.</summary>
internal sealed class AccountBook(bool hasTokenBuckets, DateTimeOffset start)
{
    /// <summary>No step takes longer. No step runs this close to a deadline, so the book need not know the exact instant of a call.</summary>
    public static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(100);

    // An idle bucket stays in memory for at least this long.
    private static readonly TimeSpan ShortestStay = TimeSpan.FromMinutes(2);

    private readonly Dictionary<(string Rule, string Key), Account> _accounts = [];
    private readonly Dictionary<(string Rule, string Key), KeyOverride> _overrides = [];
    private DateTimeOffset _crashedAt;

    public DateTimeOffset Now { get; private set; } = start;

    /// <summary>All versions of the rules, the oldest first.</summary>
    public List<Rule[]> Versions { get; } = [];

    public Rule[] Rules => Versions[^1];

    public List<Sale> Sales { get; } = [];

    public IEnumerable<Account> Accounts => _accounts.Values;

    public IEnumerable<KeyOverride> Overrides => _overrides.Values;

    /// <summary>The instants at which something changes by itself.</summary>
    public IEnumerable<DateTimeOffset> Deadlines => Sales.SelectMany(sale => new[] { sale.ExpiresAt, sale.ForgottenAt })
        .Concat(Overrides.Select(each => each.Until)).OfType<DateTimeOffset>().Concat([MonthStart, MonthStart.AddMonths(1)]);

    private DateTimeOffset MonthStart => new(Now.Year, Now.Month, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Whether an override with this limit applies under a rule. Otherwise it rests.</summary>
    public static bool Fits(LimiterSpec limit, Rule rule) => !limit.HasBuckets || rule.AllLimits.FirstOrDefault(own => own.HasBuckets)?.GetType() == limit.GetType();

    public Rule? Find(string? rule) => Array.Find(Rules, each => each.Id == rule);

    /// <summary>Returns the accounts that a call concerns, each under its limit.</summary>
    public Line[] LinesOf(Customer customer) => [.. Rules.Where(rule => customer.Rule is null || rule.Id == customer.Rule).Select(rule => LineOf(rule, customer))];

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
            var (last, next) = (Versions.SelectMany(version => version).Last(rule => rule.Id == account.Rule), Array.Find(rules, rule => rule.Id == account.Rule));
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
            _overrides.Add((rule, key), value);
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
        Accounts.ToList().ForEach(account => account.Crash(Now));
    }

    /// <summary>After a crash, a new bucket in memory is presumed empty, and a later limit counts that burst as used.</summary>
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

    private Line LineOf(Rule rule, Customer customer)
    {
        var account = AccountOf(rule.Id, customer.Key);
        var limit = _overrides.TryGetValue((rule.Id, customer.Key), out var own) && Fits(own.Limit, rule) ? own.Limit
            : rule.Plans?.All.FirstOrDefault(plan => plan.Value == customer.Plan)?.Limit ?? rule.Limit;
        if (limit != account.LastLimit || rule.OnChange == OnChange.Reset)
        {
            ChangeLimit(account, rule);
        }

        AllowForPresumedUse(account);
        var isPersisted = rule.AllLimits.Append(limit).Any(each => each.RefillTicks > TimeSpan.TicksPerMinute);
        account.MayBeUnread = !isPersisted && (account.MayBeUnread || Now - account.CalledAt > ShortestStay);
        (account.LastLimit, account.CalledAt) = (limit, Now);
        return new(account, limit) { MayBeUnread = account.MayBeUnread };
    }

    private Account AccountOf(string rule, string key) =>
        _accounts.TryGetValue((rule, key), out var account) ? account : _accounts[(rule, key)] = new(rule, key, hasTokenBuckets);
}
