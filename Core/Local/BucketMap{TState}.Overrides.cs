using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <content>Keys with a limit of their own. The map looks for it at each call, because an override can come or end at any time.</content>
internal sealed partial class BucketMap<TState>
{
    /// <summary>Whether any key may have another limiter than the map.</summary>
    private bool HasOverrides(MapStripe stripe) => Context.Overrides.Count > 0 || stripe.Own.Count > 0;

    /// <summary>
    /// Returns the limiter of a key that has one of its own; null for that of the map. If it has changed since the last call, the bucket is
    /// carried over as the rule says. The lock of the stripe is held.
    /// </summary>
    private SharedLimiter.With<TState>? Follow(MapStripe stripe, string key, int hash, long now)
    {
        if (!HasOverrides(stripe))
        {
            return null;
        }

        var present = stripe.Own.GetValueOrDefault(key);
        var limit = _rule.Choose(key, null, now) is { Override: not null } own ? own.Limit : null;
        if (ReferenceEquals(present?.Spec, limit))
        {
            return present;
        }

        var next = limit is null ? null : SharedLimiter.Of(limit) as SharedLimiter.With<TState>;
        ref var state = ref stripe.Table.Find(key, hash);
        if (!Unsafe.IsNullRef(ref state))
        {
            ChangeLimiter(stripe, key, ref state, next, now);
        }

        return next;
    }

    protected override void Remove(Stripe<TState> stripe, string key, int hash)
    {
        base.Remove(stripe, key, hash);
        Unsafe.As<MapStripe>(stripe).SetOwn(key, null);
    }

    private void ChangeLimiter(MapStripe stripe, string key, ref TState state, SharedLimiter.With<TState>? next, long now)
    {
        var bucket = stripe.BucketOf(key, new(stripe.Spec, stripe.Limiter), state);
        Replace(stripe, key, ref state, KeyLimit.Follow(bucket, next?.Spec ?? stripe.Spec, Rule.OnChange, now));
        stripe.SetOwn(key, next);
        KeepWaiting(stripe, key, stripe.TimedOf(key), bucket.Waiting, bucket.Ledger);
    }
}
