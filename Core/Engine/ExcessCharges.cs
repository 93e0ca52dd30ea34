using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Core.Engine;

/// <summary>Charges the part of a settlement that a rule could not take to its <see cref="Rule.Overflow"/>.</summary>
internal sealed class ExcessCharges(IBuckets buckets, KeyOverrides overrides, MonotonicClock clock, ThrottleInstruments instruments)
{
    // The target must remember its charge for longer than the settlement can be repeated, also if their clocks differ.
    private const long MarginTicks = TimeSpan.TicksPerMinute;

    /// <summary>Adds the targets to the results of a settlement, and moves the uncharged permits to them.</summary>
    public async Task ChargeAsync(List<SettledRule> settled, List<Excess> all, Attributes attributes, CancellationToken cancellationToken)
    {
        // Rules can share a target, which then pays the largest excess. Every repeat must choose the same one.
        if (settled.Exists(rule => rule is { Error: not null, Rule: { Overflow: not null, Mode: RuleMode.Enforce } }))
        {
            return;
        }

        foreach (var excess in all.OrderByDescending(excess => excess.Share))
        {
            await ChargeChainAsync(settled, excess, attributes, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Converts uncharged permits to those of a target, rounded up; null if the prices are not known.</summary>
    private static long? Convert(SettledRule from, Rule target, long? units, in Attributes attributes)
    {
        var (charged, uncharged, _) = from.Settlement!.Value;
        if (from.Rule.Cost == target.Cost)
        {
            return uncharged;
        }

        var oldPrice = from.Rule.FindPrice(attributes) ?? ((charged + uncharged) / Math.Max(1, units ?? 1));
        if (oldPrice == 0 || target.FindPrice(attributes) is not { } price)
        {
            return null;
        }

        return (long)Int128.Min((((Int128)uncharged * price) + oldPrice - 1) / oldPrice, Limits.MaxPermits);
    }

    private static SettledRule WithoutExcess(SettledRule rule) => rule with { Settlement = rule.Settlement!.Value with { Uncharged = 0 } };

    private async Task ChargeChainAsync(
        List<SettledRule> settled, Excess excess, Attributes attributes, CancellationToken cancellationToken)
    {
        var (set, first, key, _) = excess.Call;
        var place = excess.Place;
        int[] targets = [.. set.ChainOf(first).Skip(1)];
        if (Array.Exists(targets, index => settled.Exists(other => other.Rule.Id == set.Rules[index].Id && other.Key == key)))
        {
            // A target has settled this request for another rule.
            settled[place] = WithoutExcess(settled[place]);
            return;
        }

        foreach (var index in targets)
        {
            var call = new BucketCall(set, index, key, 0).By(null).With(overrides, clock);
            if (settled[place].Settlement is not { Uncharged: > 0 }
                || call.Rule is not { Mode: RuleMode.Enforce, Limit: not BlockSpec }
                || Convert(settled[place], call.Rule, excess.Op.Units, attributes) is not { } permits)
            {
                return;
            }

            var hold = BitConverter.ToInt64(excess.Op.Id.ToByteArray());
            var op = new ChargeExcessOp(excess.Answer.Request, hold, permits, Ticks.Add(excess.Answer.KnownUntil, MarginTicks));
            var answer = await buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
            var charge = answer.Value;
            if (answer.IsAnswered)
            {
                instruments.Usage.Count(call.Rule.Id, new UsageCounts(0, 0, 0, 0, -charge.Returned));
                settled[place] = WithoutExcess(settled[place]);
            }

            place = settled.Count;
            settled.Add(new(call.Rule, key, charge.Settlement, charge.Present.Remaining, answer.Error) { IsRepeated = charge.IsRepeated });
        }
    }

    /// <summary>A settlement with uncharged permits, and its place among the results.</summary>
    internal readonly record struct Excess(int Place, BucketCall Call, SettleOp Op, SettleAnswer Answer)
    {
        /// <summary>The uncharged part of the cost, on a scale up to <see cref="Limits.MaxPermits"/>.</summary>
        public Int128 Share => Answer.Settlement is Settlement cost
            ? (Int128)cost.Uncharged * Limits.MaxPermits / (cost.Charged + cost.Uncharged)
            : 0;
    }
}
