using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>Tells by the history of a key's limits which of them has paid for a request that its bucket does not know.</summary>
internal sealed class RefundPayers(ThrottleRequest request, BucketCall call, KeyOverrides overrides, long now)
{
    private readonly PlacedRule _rule = new(call.Set, call.Index);

    /// <summary>Returns the payer of a refund.</summary>
    /// <remarks>A refund with neither an id nor an instant names no earlier request. It goes to the limit that applies now.</remarks>
    public RefundPayer Find(RefundOp op)
    {
        long[] changes = [.. LimitHistory.ChangesOf(_rule, call.Key, overrides, now)];
        if (changes.Length == 0 && _rule.Rule.Plans is null && call.Override is null)
        {
            return RefundPayer.Present;
        }

        var at = op.IsDated ? Math.Min(op.Grant.ValidAt, now) : changes.Append(now).Max();
        var doubts = op.IsDated ? changes.Where(change => MayPrecede(change, at)) : changes.Select(one => one - 1);
        long[] instants = [at, .. doubts];
        var payer = PayerAt(at);
        var mayBeRefused = op.Id != default || (request.Key is not null && payer == RefundPayer.Nobody);
        if (mayBeRefused && instants.Any(instant => PayerAt(instant) != payer) && instants.Any(IsLastingAt))
        {
            return RefundPayer.InDoubt;
        }

        return payer switch
        {
            RefundPayer.Quota when HasWindowClosed(at) => RefundPayer.ClosedWindow,
            RefundPayer.Quota when !LimitsAt(at).Any(Recount.IsWindow) => RefundPayer.Level,
            _ => payer,
        };
    }

    /// <summary>Whether the key's bucket would still show any permit that it has granted since an instant; 0 for all time.</summary>
    public bool ShowsUseOf(long since)
    {
        var instants = LimitHistory.ChangesOf(_rule, call.Key, overrides, now).Where(change => change > since).Prepend(since);
        LimiterSpec[] limits = [.. instants.SelectMany(LimitsAt).Distinct()];
        if (Array.TrueForAll(limits, limit => limit is CreditsSpec))
        {
            return true;
        }

        // A window from the first use may have closed right after the request.
        return since > 0 && limits is [not FixedWindowSpec { Anchor: WindowAnchor.FirstUse }]
            && Recount.IsWindow(limits[0]) && !HasWindowClosed(since);
    }

    /// <summary>Whether a limit is a balance or a quota. Any other is whole again within a minute.</summary>
    public static bool IsLasting(LimiterSpec limit) => limit is CreditsSpec || KeyLimit.IsQuota(limit);

    private static RefundPayer PayerOf(LimiterSpec limit) => limit switch
    {
        CreditsSpec => RefundPayer.Balance,
        QueueSpec => RefundPayer.Present,
        ConcurrencySpec or { HasBuckets: false } => RefundPayer.Nobody,
        _ => RefundPayer.Quota,
    };

    /// <summary>Whether a change may have come before an instant despite a later date, as after the clock was set back.</summary>
    private bool MayPrecede(long change, long at) =>
        change > at && (change - at < ChangeClock.SameInstantTicks || change - now >= ChangeClock.SameInstantTicks);

    private LimiterSpec LimitAt(long instant, string? caller) => LimitHistory.LimitAt(_rule, call.Key, caller, overrides, instant);

    /// <summary>Returns the limits that may have applied: those of all plans with buckets, if the refund names none.</summary>
    private IEnumerable<LimiterSpec> LimitsAt(long instant)
    {
        // An edit may have removed the plans, or chosen them by another attribute.
        var then = call.Set.PastById[_rule.Rule.BucketsId].FirstOrDefault(past => past.EndedAt > instant)?.Rule ?? _rule.Rule;
        var named = then.Plans is null ? "" : call.Set.AttributesFor(call.Index, request.Attributes).FindPlan(then.Plans.By);
        if (named is not null || request.Key is null)
        {
            return [LimitAt(instant, named ?? "")];
        }

        var ofPlans = then.Plans!.All.Select(plan => LimitAt(instant, plan.Value));
        return ofPlans.Where(limit => limit.HasBuckets).Prepend(LimitAt(instant, null));
    }

    private bool IsLastingAt(long instant) => LimitsAt(instant).Any(IsLasting);

    private RefundPayer PayerAt(long instant)
    {
        RefundPayer[] payers = [.. LimitsAt(instant).Select(PayerOf).Distinct()];
        return payers.Length == 1 ? payers[0] : RefundPayer.LastPlan;
    }

    private bool HasWindowClosed(long at) => LimitsAt(at).All(limit => Recount.IsWindow(limit)
        && now - at >= KeyLimit.WithCycle(Bucket.Create(limit, at), call.Caller, at).Acquire(1, at).ResetAfterTicks);
}
