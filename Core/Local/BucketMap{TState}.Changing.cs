using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <content>Changes of the rule, and the end of the map.</content>
internal sealed partial class BucketMap<TState>
{
    public IRuleBuckets ChangeTo(PlacedRule rule, long now)
    {
        var next = new MapRule(rule, Context.Overrides);
        if (RuleBuckets.IsMixed(next.Rule, Context))
        {
            return MoveTo(next, now);
        }

        if (next.Rule.Limit == Rule.Limit)
        {
            _rule = next;
            return this;
        }

        return next.Rule.Limit.Accept(new Changer(this, next, now), Context.NewLeaseId);
    }

    public void Retire()
    {
        foreach (var stripe in AllStripes())
        {
            using (stripe.Lock.Hold())
            {
                Retire(stripe);
            }
        }
    }

    public void Adopt(string key, Bucket bucket, long now)
    {
        var hash = BucketTable<TState>.HashOf(key);
        var stripe = MapStripeOf(hash);
        using (stripe.Lock.Hold())
        {
            var typed = (Bucket<TState>)bucket;
            if (!typed.IsFresh(now))
            {
                MoveIn(stripe, key, hash, typed.State);
                stripe.SetLog(ref stripe.Table.Find(key, hash), typed.Log);
                stripe.SetOwn(key, OwnLimitOf(key, typed, now));
                KeepWaiting(stripe, key, null, null, typed.Ledger);
            }
        }
    }

    private void ChangeNumbers(ILimiter<TState> limiter, MapRule rule, long now)
    {
        var edit = RuleMarks.OfEdit(Rule, rule.Rule);
        Change(() =>
        {
            _rule = rule;
            _shared = new(rule.Rule.Limit, limiter);
        });
        foreach (var stripe in MapStripes())
        {
            using (stripe.Lock.Hold())
            {
                // A stripe that was created in the meantime already has the new limiter.
                if (!ReferenceEquals(stripe.Limiter, limiter))
                {
                    ChangeNumbers(stripe, edit, now);
                }
            }
        }
    }

    private void ChangeNumbers(MapStripe stripe, RuleMarks edit, long now)
    {
        var previous = stripe.Shared;
        stripe.Shared = _shared;
        for (var place = 0; place < stripe.Table.Places; place++)
        {
            ref var state = ref stripe.Table.At(place, out var key);
            if (key is not null)
            {
                var changed = _rule.CatchUp(stripe.BucketOf(key, previous, ref state), key, null, edit, now);
                Replace(stripe, key, ref state, changed);
                stripe.SetOwn(key, OwnLimitOf(key, changed, now));
            }
        }

        // This must be the last step: a timer may fire at once and serve callers that were not carried over yet.
        foreach (var (key, timed) in stripe.Waiting.ToArray())
        {
            KeepWaiting(stripe, key, timed, timed.Waiting, timed.Ledger);
        }
    }

    private OwnLimit OwnLimitOf(string key, Bucket bucket, long now)
    {
        var own = ReferenceEquals(bucket.Spec, Rule.Limit) ? null : (SharedLimiter.With<TState>)SharedLimiter.Of(bucket.Spec);
        return new(own, _rule.LastChange(key, now));
    }

    /// <summary>Puts a changed bucket back into the table. Its timer is not set.</summary>
    private void Replace(MapStripe stripe, string key, ref TState state, Bucket changed)
    {
        var bucket = (Bucket<TState>)changed;
        state = bucket.State;
        stripe.SetLog(ref state, bucket.Log);
        var timed = stripe.TimedOf(key);
        if (timed is not null || bucket.Waiting is not null || bucket.Ledger is not null)
        {
            timed ??= stripe.Waiting[key] = new(this, stripe, key);
            (timed.Waiting, timed.Ledger) = (bucket.Waiting, bucket.Ledger);
        }
    }

    /// <summary>Moves all buckets to a new map for a changed rule, and ends this one.</summary>
    private IRuleBuckets MoveTo(MapRule rule, long now)
    {
        var (other, edit) = (RuleBuckets.Create(rule.Placed, Context, Sequence), RuleMarks.OfEdit(Rule, rule.Rule));
        var shared = (SharedLimiter.With<TState>)SharedLimiter.Of(Rule.Limit);
        foreach (var stripe in AllStripes())
        {
            using (stripe.Lock.Hold())
            {
                for (var place = 0; place < stripe.Table.Places; place++)
                {
                    ref var state = ref stripe.Table.At(place, out var key);
                    if (key is not null)
                    {
                        var bucket = stripe.BucketOf(key, shared, ref state).Detach();
                        bucket = _rule.Replay(bucket, stripe.Own.GetValueOrDefault(key).OverridesAt, key, null, now).Bucket;
                        other.Adopt(key, rule.CatchUp(bucket, key, null, edit, now), now);
                    }
                }

                Retire(stripe);
            }
        }

        return other;
    }

    /// <summary>Ends a stripe. Callers that wait for an instant are still served. Calling it again has no effect.</summary>
    private void Retire(MapStripe stripe)
    {
        stripe.IsRetired = true;
        Clear(stripe);
        stripe.Own.Clear();
        var left = stripe.Waiting.ToArray();
        stripe.Waiting.Clear();
        foreach (var (key, timed) in left)
        {
            timed.Waiting?.End(Context.Clock.Now);
            KeepWaiting(stripe, key, timed, timed.Waiting, null);
        }
    }

    /// <summary>Returns every stripe. Missing ones are created, so that none can appear later and be missed.</summary>
    private IEnumerable<MapStripe> AllStripes() => Enumerable.Range(0, MaxStripes).Select(index => Unsafe.As<MapStripe>(StripeAt(index)));

    private sealed class Changer(BucketMap<TState> map, MapRule rule, long now) : ILimiterVisitor<IRuleBuckets>
    {
        public IRuleBuckets Visit<TOther>(ILimiter<TOther> limiter)
            where TOther : struct
        {
            if (limiter is not ILimiter<TState> same)
            {
                return map.MoveTo(rule, now);
            }

            map.ChangeNumbers(same, rule, now);
            return map;
        }
    }
}
