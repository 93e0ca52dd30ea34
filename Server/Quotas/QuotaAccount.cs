using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Server.Quotas;

/// <summary>The requests that the rules have granted to one bucket of one proxy, less those that it has reported. Not safe for concurrent use.</summary>
internal sealed class QuotaAccount
{
    // The oldest first.
    private readonly Queue<Lot> _lots = new();

    // The used requests of the oldest lot, or the debt if there is no lot.
    private long _used;

    /// <summary>The requests that are paid for and not reported as used.</summary>
    public long Credit => Math.Max(0, _lots.Sum(lot => lot.Requests) - _used);

    /// <summary>The requests that the proxy has let pass without a grant.</summary>
    public long Debt => _lots.Count == 0 ? _used : 0;

    /// <summary>Whether a rule has forgotten some of the credit, because its window has ended or its bucket has refilled.</summary>
    public bool IsStale(long now) => _lots.Any(lot => lot.CountsUntil <= now);

    /// <summary>Adds granted requests. They repay the debt first.</summary>
    public void Add(Decision granted, long requests, long now)
    {
        var life = granted.Rules.Select(rule => rule.Limiter.ResetAfterTicks).Where(ticks => ticks > 0).DefaultIfEmpty(0).Min();
        _lots.Enqueue(new(granted, requests, Ticks.Add(now, life)));
        Use(0);
    }

    /// <summary>Counts requests that the proxy has let pass.</summary>
    public void Use(long requests)
    {
        _used = Math.Min(_used + requests, Limits.MaxPermits);
        while (_lots.TryPeek(out var oldest) && oldest.Requests <= _used)
        {
            _used -= _lots.Dequeue().Requests;
        }
    }

    /// <summary>Forgets the debt, and returns it.</summary>
    public long ClearDebt()
    {
        var debt = Debt;
        _used -= debt;
        return debt;
    }

    /// <summary>Removes the credit, and returns it as decisions that can be given back, the newest first.</summary>
    public Stack<Decision> Withdraw()
    {
        var unused = new Stack<Decision>();
        for (; _lots.TryDequeue(out var lot); _used = 0)
        {
            unused.Push(new([.. lot.Granted.Rules.Where(rule => rule.Limiter.Grant.Permits > 0).Select(rule => PartOf(rule, lot.Requests - _used, lot.Requests))], -1, true, 0, 0));
        }

        return unused;
    }

    private static RuleDecision PartOf(RuleDecision rule, long part, long whole)
    {
        var granted = rule.Limiter;
        var grant = granted.Grant with { Permits = granted.Grant.Permits / whole * part };
        var unused = LimiterDecision.Allowed(granted.Limit, granted.Remaining, 0, granted.ResetAfterTicks, grant);
        return new(rule.Rule, rule.Key, unused with { IsLocal = granted.IsLocal });
    }

    private sealed record Lot(Decision Granted, long Requests, long CountsUntil);
}
