using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <content>Keys with a limit of their own. The map looks for it at each call, because an override can come or end at any time.</content>
internal sealed partial class BucketMap<TState>
{
    /// <summary>Whether a key may have another limiter than the map, or may have had one.</summary>
    private bool HasOverrides(MapStripe stripe, string key, long now) =>
        (stripe.Own.Count > 0 && stripe.Own.ContainsKey(key)) || (!Context.Overrides.IsEmpty && _rule.LastChange(key, now) > 0);

    /// <summary>Returns the limiter of a key that has followed all its overrides, if it has no ledger and nobody waits.</summary>
    private SharedLimiter.With<TState>? OwnLimiterOf(MapStripe stripe, in BucketCall call, long now)
    {
        if (stripe.TimedOf(call.Key) is not null || !stripe.Own.TryGetValue(call.Key, out var own))
        {
            return null;
        }

        var shared = own.Shared ?? stripe.Shared;
        var isCurrent = ReferenceEquals(shared.Spec, call.Rule.Limit) && _rule.LastChange(call.Key, now) == own.OverridesAt;
        return isCurrent ? shared : null;
    }

    /// <summary>Lets the bucket of a key follow its overrides, and returns the result. The lock of the stripe is held.</summary>
    private OwnLimit Follow(MapStripe stripe, string key, int hash, long now)
    {
        if (stripe.Own.Count == 0 && Context.Overrides.IsEmpty)
        {
            return default;
        }

        var present = stripe.Own.GetValueOrDefault(key);
        var changedAt = _rule.LastChange(key, now);
        var limit = changedAt > 0 && _rule.Choose(key, null, now) is { Override: not null } own ? own.Limit : null;
        if (ReferenceEquals(present.Shared?.Spec, limit) && changedAt <= present.OverridesAt)
        {
            return present;
        }

        var next = new OwnLimit(limit is null ? null : SharedLimiter.Of(limit) as SharedLimiter.With<TState>, changedAt);
        ref var state = ref stripe.Table.Find(key, hash);
        if (Unsafe.IsNullRef(ref state))
        {
            return next;
        }

        var behind = stripe.BucketOf(key, stripe.Shared, ref state);
        var (bucket, followedAt) = _rule.Replay(behind, present.OverridesAt, key, null, now, upTo: changedAt);
        next = next with { OverridesAt = followedAt };
        Replace(stripe, key, ref state, KeyLimit.Follow(bucket, next.Shared?.Spec ?? stripe.Spec, Rule.OnChange, now));
        stripe.SetOwn(key, next);
        if (stripe.TimedOf(key) is { } timed)
        {
            KeepWaiting(stripe, key, timed, timed.Waiting, timed.Ledger);
        }

        return next;
    }

    protected override void Remove(Stripe<TState> stripe, string key, int hash)
    {
        base.Remove(stripe, key, hash);
        Unsafe.As<MapStripe>(stripe).SetOwn(key, default);
    }

    /// <summary>The effect of overrides on one bucket.</summary>
    /// <param name="Shared">The limiter of its override; null for that of the map.</param>
    /// <param name="OverridesAt">See <see cref="Followed.OverridesAt"/>.</param>
    private readonly record struct OwnLimit(SharedLimiter.With<TState>? Shared, long OverridesAt);
}
