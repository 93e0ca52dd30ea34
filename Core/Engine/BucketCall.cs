using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>A call to one bucket.</summary>
/// <param name="Set">The rules that the caller uses.</param>
/// <param name="Index">The index of the rule in the set.</param>
/// <param name="Key">The key of the bucket within the rule; see <see cref="BucketKey"/>.</param>
/// <param name="Permits">The permits asked for, 0 or more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BucketCall(RuleSet Set, int Index, string Key, long Permits)
{
    // Null if the rule is the same for all callers.
    private readonly Rule? _own;

    // The text of Caller, or an OpenKey. A field for the rare written key would enlarge every call.
    private readonly object? _caller;

    /// <summary>
    /// The value that chooses the caller's limit, if the rule has several: the caller's plan, or its name in a group. Null if the caller does
    /// not know it; see <see cref="RuleSet.RuleFor"/>. Under a rule with a billing day, the text also holds that day.
    /// </summary>
    public string? Caller
    {
        get => _caller is OpenKey open ? open.Caller : (string?)_caller;
        private init => _caller = value;
    }

    /// <summary>The rule as it holds for this caller. Its limit is the one that the bucket must have.</summary>
    public Rule Rule
    {
        get => _own ?? Set.Rules[Index];
        init => _own = value;
    }

    /// <summary>The override that gives the key its limit; null if there is none, or if <see cref="With"/> was not called.</summary>
    public KeyOverride? Override => _own?.Override;

    /// <summary>Whether the caller does not know its limit. The bucket then keeps the limit that it has.</summary>
    public bool KeepsLimit => CallerText.PlanOf(Caller) is null && Set.Rules[Index].Plans is not null;

    /// <summary>Whether the call goes to a balance or a quota that rests because its rule is removed, or has no such buckets at the moment.</summary>
    internal bool IsToResting => Index < 0;

    /// <summary>The key in the request's own spelling, if its bucket may be in use; see <see cref="WrittenKeys"/>. Usually null.</summary>
    /// <remarks><see cref="By"/> may drop it, so choose the key first.</remarks>
    internal string? WrittenKey
    {
        get => (_caller as OpenKey)?.Written;
        init => _caller = value is null ? Caller : new OpenKey(Caller, value);
    }

    /// <summary>Whether another rule pays if this one lacks the permits.</summary>
    internal bool MayOverflow => Rule is { Overflow: not null, Mode: RuleMode.Enforce };

    /// <summary>Identifies the bucket among those of the same rules.</summary>
    internal (int Rule, string Key) Bucket => (Index, Key);

    internal bool IsLeased => Rule.Limit is ConcurrencySpec;

    /// <summary>Whether it matters at which instant the bucket counts the permits.</summary>
    internal bool IsTimed => Permits > 0 && Rule.Limit is { HasBuckets: true } and not (CreditsSpec or ConcurrencySpec);

    /// <summary>The number of such calls that an unused bucket grants at once.</summary>
    internal long Burst => Rule.Limit.Quota.Permits / Math.Max(1, Permits);

    /// <summary>Returns a call to the key's real bucket, past <c>block</c> and <c>unlimited</c>. It names no plan.</summary>
    internal BucketCall ToBucket() => new BucketCall(Set, Index, Key, Permits).By(null);

    /// <summary>Returns a call without permits to the same key's real bucket under another rule, which may be removed.</summary>
    internal BucketCall ToBucketOf(string bucketsId)
    {
        if (PlacedRule.Find(Set, bucketsId) is not { } placed)
        {
            return ToResting(Set, LimitBy.Unlimited(bucketsId), Key);
        }

        return new BucketCall(Set, placed.Index, Key, 0).By(null);
    }

    /// <summary>Returns a call that can only give back or settle earlier permits; see <see cref="IsToResting"/>.</summary>
    internal static BucketCall ToResting(RuleSet set, Rule rule, string key) => new(set, -1, key, 0) { Rule = rule with { Limit = KeyLimit.None, Plans = null } };

    /// <summary>Returns the call as the rule holds for a caller.</summary>
    /// <param name="caller">See <see cref="Caller"/>.</param>
    public BucketCall By(string? caller) =>
        Set.HasVariants(Index) ? this with { Caller = caller, Rule = Set.RuleFor(Index, Key, caller) } : this;

    /// <summary>Returns the call with the limit of the key's override, if there is one. It counts for all callers.</summary>
    public BucketCall With(KeyOverrides overrides, MonotonicClock clock)
    {
        ArgumentNullException.ThrowIfNull(overrides);
        ArgumentNullException.ThrowIfNull(clock);
        return overrides.Count > 0 && KeyLimit.Choose(new(Set, Index), Key, Caller, overrides, clock.Now, isForBucket: false) is { Override: not null } own
            ? this with { Rule = own.Mode == Rule.Mode ? own : own with { Mode = Rule.Mode } }
            : this;
    }

    private sealed record OpenKey(string? Caller, string Written);
}
