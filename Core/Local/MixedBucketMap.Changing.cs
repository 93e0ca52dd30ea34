using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <content>Changes of the rule, and the end of the map.</content>
internal sealed partial class MixedBucketMap
{
    public IRuleBuckets ChangeTo(PlacedRule rule, long now)
    {
        var (before, next, edit) = (Rule, new MapRule(rule, Context.Overrides), RuleMarks.OfEdit(Rule, rule.Rule));
        if (!RuleBuckets.IsMixed(next.Rule, Context))
        {
            Sweep(now);
            var other = RuleBuckets.Create(rule, Context, Sequence);
            End(own => other.Adopt(own.Key, next.CatchUp(own.Bucket.Detach(), own.Key, null, edit, now), now));
            return other;
        }

        _rule = next;
        if (Rule.Limit != before.Limit || Rule.Plans != before.Plans)
        {
            foreach (var stripe in Stripes())
            {
                using (stripe.Lock.Hold())
                {
                    foreach (var own in BucketsOf(stripe))
                    {
                        own.Bucket = next.CatchUp(own.Bucket, own.Key, own.Caller, edit, now);
                        own.Arm();
                    }
                }
            }
        }

        return this;
    }

    public void Retire() => End(_ => { });

    public void Adopt(string key, Bucket bucket, long now)
    {
        var hash = BucketTable<Entry>.HashOf(key);
        var stripe = StripeOf(hash);
        using (stripe.Lock.Hold())
        {
            if (!bucket.IsFresh(now))
            {
                var own = new OwnBucket(this, stripe, key, bucket)
                {
                    Caller = KeyLimit.PlanOf(Rule, bucket),
                    OverridesAt = _rule.LastChange(key, now),
                };
                MoveIn(stripe, key, hash, new(own));
                own.Arm();
            }
        }
    }

    private static List<OwnBucket> BucketsOf(Stripe<Entry> stripe)
    {
        var all = new List<OwnBucket>(stripe.Table.Count);
        for (var place = 0; place < stripe.Table.Places; place++)
        {
            ref var entry = ref stripe.Table.At(place, out var key);
            if (key is not null)
            {
                all.Add(entry.Own);
            }
        }

        return all;
    }

    /// <summary>Ends the map. Callers in line are told to ask again, and callers that wait for an instant are still served.</summary>
    /// <param name="onEach">Called for each bucket before its end.</param>
    private void End(Action<OwnBucket> onEach)
    {
        _isRetired = true;
        foreach (var stripe in Stripes())
        {
            using (stripe.Lock.Hold())
            {
                foreach (var own in BucketsOf(stripe))
                {
                    onEach(own);
                    own.Bucket = own.Bucket.ChangeTo(KeyLimit.None, OnChange.Reset, Context.Clock.Now);
                    own.Bucket.Ledger = null;
                    own.Arm();
                }

                Clear(stripe);
            }
        }
    }
}
