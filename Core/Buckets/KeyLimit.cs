using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Moves the bucket of a key from one limit to another: after an edit, and between plans and overrides. Every engine uses it.</summary>
/// <remarks>
/// A balance is never converted: it rests while the key has another algorithm. A quota is converted as the rule says, but it also rests if the
/// new limit would forget its use sooner. So a stay under another limit neither destroys nor creates permits.
/// </remarks>
internal static class KeyLimit
{
    /// <summary>The limit of a bucket whose rule was removed.</summary>
    public static LimiterSpec None { get; } = new UnlimitedSpec();

    /// <summary>Whether a limit counts use for longer than a minute. A shorter one is not worth the memory to rest.</summary>
    public static bool IsQuota(LimiterSpec limit) => CountsUse(limit) && limit is not SpacingSpec && limit.RefillTicks > TimeSpan.TicksPerMinute;

    /// <summary>Whether a bucket holds something that outlives its rule: a balance, the use of a quota, or a receipt.</summary>
    public static bool IsLasting(Bucket bucket, long now) =>
        !bucket.IsFresh(now) && (bucket.IsBalance || IsQuota(bucket.Spec) || bucket.Resting is not null || bucket.Ids is { HasReceipts: true });

    /// <summary>Whether the permits of a limit also count in resting quotas.</summary>
    public static bool CountsUse(LimiterSpec limit) => IsConvertible(limit) && limit is not ConcurrencySpec;

    /// <summary>Returns the plan that a bucket had, by its limit; an empty text for the default, and null if the rule has no such plan.</summary>
    public static string? PlanOf(Rule rule, Bucket bucket)
    {
        var last = !bucket.Spec.HasBuckets && bucket.Resting is { } resting ? resting.All[^1].Bucket.Spec : bucket.Spec;
        return rule.Plans is null || !last.HasBuckets ? null : rule.Limit == last ? "" : rule.Plans.All.FirstOrDefault(plan => plan.Limit == last)?.Value;
    }

    /// <summary>Moves a bucket to the limit that its key has under an edited rule.</summary>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Edit(Bucket bucket, Rule before, Rule rule, string key, KeyOverrides overrides, long now) =>
        Change(bucket, overrides.FindLimit(rule, key, now) ?? rule.LimitFor(PlanOf(rule, bucket)), OnEdit(before, rule), now);

    /// <summary>Returns how an edit converts buckets. A rule that loses its buckets or gets them back resets none, so that a rollback is whole.</summary>
    public static OnChange OnEdit(Rule before, Rule rule) =>
        rule.OnChange == OnChange.Reset && !(HasOwnBuckets(before) && HasOwnBuckets(rule)) ? OnChange.CarryOver : rule.OnChange;

    /// <summary>
    /// Moves a bucket to the limit of a plan or an override. An unused bucket starts anew, because its owner could have forgotten it already.
    /// </summary>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Follow(Bucket bucket, LimiterSpec limit, OnChange onChange, long now) =>
        ReferenceEquals(bucket.Spec, limit) ? bucket : Change(bucket, limit, onChange, now, isStay: true);

    /// <summary>Tells a bucket the billing cycle of its caller, if there is one. The state does not change.</summary>
    /// <returns>The same bucket.</returns>
    public static Bucket WithCycle(Bucket bucket, string? caller, long now) =>
        CallerText.CycleOf(caller) is { } cycle ? bucket.ChangeTo(cycle.ApplyTo(bucket.Spec), OnChange.CarryOver, now) : bucket;

    /// <summary>Moves a bucket to a limit.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="limit">The new limit.</param>
    /// <param name="onChange">How to convert the state, unless it is a balance.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="isStay">Whether a plan or an override brings the limit, not an edit.</param>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Change(Bucket bucket, LimiterSpec limit, OnChange onChange, long now, bool isStay = false)
    {
        if (bucket.Spec == limit)
        {
            return bucket.ChangeTo(limit, onChange, now);
        }

        var startsAnew = isStay && bucket.IsUnused(now);
        if (onChange == OnChange.Reset)
        {
            ForgetUse(bucket, now);
        }

        var (from, isUnused) = (bucket.Spec, bucket.IsUnused(now));
        var (ids, resting) = (bucket.Ids, bucket.Resting);
        var resumed = resting is not null && FindResumable(resting, from, limit) is { } found ? resting.Resume(found, now) : null;

        // A bucket that only exists for its ids or resting limits would have been forgotten without them.
        startsAnew |= isUnused && (bucket.IsBalance || ids is not null || resting is not null);
        bucket = Convert(bucket, limit, startsAnew ? null : onChange, isStay, ref resting, now);
        if (resumed is not null)
        {
            bucket.ContinueFrom(resumed.Spec == limit ? resumed : Convert(resumed, limit, onChange, isStay, ref resting, now));
        }

        // The ids of a short limit end with its buckets.
        var isLasting = IsQuota(from) || from is CreditsSpec || !from.HasBuckets || resting is { All.Count: > 0 } || ids is { HasReceipts: true };
        bucket.Ledger = Ledger.Of(isLasting || (limit.HasBuckets && limit is not QueueSpec) ? ids : null, resting);
        return bucket;
    }

    /// <summary>Resets everything but the balance, which keeps its ids.</summary>
    public static void ForgetUse(Bucket bucket, long now)
    {
        bucket.Peek(0, now);
        bucket.Resting?.ForgetQuotas(Ticks.Never);
        if (!bucket.IsBalance)
        {
            var (ids, resting) = (bucket.Ids, bucket.Resting);
            bucket.Run(new ResetOp(), now);
            bucket.Ledger = Ledger.Of(resting is null ? bucket.Ids : ids, resting);
        }
    }

    /// <summary>Resets everything, with the balance and all ids.</summary>
    public static void Purge(Bucket bucket, long now)
    {
        bucket.Run(new ResetOp(), now);
        bucket.Ledger = null;
    }

    /// <summary>Adds an earlier state of the key to a bucket that began without knowing it.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="earlier">The earlier state. Do not use it again.</param>
    /// <param name="used">The permits that the bucket has granted and still counted under its own limit.</param>
    /// <param name="onChange">How to convert the earlier state.</param>
    /// <param name="now">The current time in ticks.</param>
    public static void Merge(Bucket bucket, Bucket earlier, long used, OnChange onChange, long now)
    {
        earlier = Change(earlier, bucket.Spec, onChange, now);
        if (CountsUse(bucket.Spec))
        {
            earlier.TakeUpTo(used, now);
        }
        else
        {
            earlier.Resting?.Count(used);
        }

        var ids = earlier.Ids ?? new();
        foreach (var entry in bucket.Ids?.All ?? [])
        {
            ids.Set(entry);
        }

        if (!bucket.IsLeased)
        {
            bucket.ContinueFrom(earlier);
        }

        bucket.Ledger = Ledger.Of(ids, earlier.Resting);
    }

    private static bool HasOwnBuckets(Rule rule) => rule.AllLimits.Any(limit => limit.HasBuckets && limit is not QueueSpec);

    private static bool IsConvertible(LimiterSpec limit) => limit.HasBuckets && limit is not (CreditsSpec or QueueSpec);

    /// <summary>Converts a state, or starts a new one if there is no way to convert. The old state rests if the new one would lose it.</summary>
    private static Bucket Convert(Bucket bucket, LimiterSpec limit, OnChange? onChange, bool isStay, ref RestingLimits? resting, long now)
    {
        var from = bucket.Spec;
        if (bucket.IsBalance && limit is CreditsSpec)
        {
            return bucket.ChangeTo(limit, bucket.IsUnused(now) ? OnChange.Reset : OnChange.CarryOver, now);
        }

        // A short limit rests, too, while the key spends its balance. Otherwise each change of the plan would refill it.
        var mayRest = bucket.IsBalance || IsQuota(from) || (limit is CreditsSpec && CountsUse(from));
        var left = mayRest && !bucket.IsUnused(now) ? bucket.CopyState() : null;
        var isConverted = onChange is not null && (from.Kind == limit.Kind || (IsConvertible(from) && IsConvertible(limit)));
        var used = isConverted && CountsOnlyUse(from, limit, onChange, isStay) ? bucket.Run(new MissingOp(), now) : (long?)null;
        bucket = bucket.ChangeTo(limit, isConverted ? onChange!.Value : OnChange.Reset, now);
        if (used is { } most && bucket.Run(new MissingOp(), now) > most)
        {
            var counted = Bucket.Create(limit, now);
            counted.TakeUpTo(most, now);
            bucket.ContinueFrom(counted);
        }

        if (left?.FreshAfter(now) is { } lasts
            && (!isConverted || limit.RefillTicks < from.RefillTicks || used is not null
                || (onChange == OnChange.CarryOver && bucket.Peek(0, now).ResetAfterTicks < lasts)))
        {
            (resting ??= new()).Add(new(left, now, Ticks.Add(now, lasts)));
        }

        return bucket;
    }

    /// <summary>
    /// Whether a quota counts only what a smaller limit of a shorter period has granted. If it got just the remainder of that limit, one request
    /// without its plan would cost a customer the month. An edit of the numbers converts as the rule says.
    /// </summary>
    private static bool CountsOnlyUse(LimiterSpec from, LimiterSpec to, OnChange? onChange, bool isStay) =>
        onChange != OnChange.Reset && IsQuota(to) && CountsUse(from) && to.Quota.Permits > from.Quota.Permits
        && from.RefillTicks <= to.RefillTicks / 2 && (isStay || from.Kind != to.Kind) && !HasSameRate(from, to);

    /// <summary>Whether two limits refill alike, and differ only in their burst.</summary>
    private static bool HasSameRate(LimiterSpec from, LimiterSpec to) => (from, to) switch
    {
        (TokenBucketSpec a, TokenBucketSpec b) => a.Bandwidths.Select(each => each.Refill).SequenceEqual(b.Bandwidths.Select(each => each.Refill)),
        (GcraSpec a, GcraSpec b) => a.Rate == b.Rate,
        (LeakyBucketSpec a, LeakyBucketSpec b) => a.Leak == b.Leak,
        (FairShareSpec a, FairShareSpec b) => a.Rate == b.Rate,
        _ => false,
    };

    /// <summary>Finds the resting limit that knows more about the new limit's period than the present one.</summary>
    private static RestingLimit? FindResumable(RestingLimits resting, LimiterSpec from, LimiterSpec limit)
    {
        if (!CountsUse(limit))
        {
            return limit is CreditsSpec ? resting.Balance : null;
        }

        // The limit may have been edited meanwhile. Periods within a factor of two, such as a month and 30 days, count as the same.
        var period = CountsUse(from) ? from.RefillTicks : 0;
        return resting.All.FirstOrDefault(other => other.Bucket.Spec == limit) ?? resting.All
            .Where(other => other.Bucket is { IsBalance: false, Spec: var spec } && spec.RefillTicks >= period && spec.RefillTicks / 2 < limit.RefillTicks
                && (limit.RefillTicks > period || limit.Quota.Permits >= spec.Quota.Permits))
            .MaxBy(other => other.Bucket.Spec.RefillTicks);
    }
}
