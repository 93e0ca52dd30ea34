using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Buckets;

/// <summary>Chooses the limit of a key, and brings its bucket up to date with that limit. Every engine, and the list of stored buckets, uses it.</summary>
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

    /// <summary>Whether the state of a limit can become that of another algorithm.</summary>
    public static bool IsConvertible(LimiterSpec limit) => limit.HasBuckets && limit is not (CreditsSpec or QueueSpec);

    /// <summary>Returns a rule with the limit of one key: that of its override, or else that of the caller's plan.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="key">The key.</param>
    /// <param name="caller">See <see cref="RuleSet.RuleFor"/>.</param>
    /// <param name="overrides">The overrides.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="isForBucket">
    /// Whether to pass over <c>block</c> and <c>unlimited</c>. They answer a request without its bucket, which keeps a limit that has state.
    /// </param>
    /// <returns>The same object for as long as the choice stays the same.</returns>
    public static Rule Choose(PlacedRule rule, string key, string? caller, KeyOverrides overrides, long now, bool isForBucket = true)
    {
        return overrides.Find(rule.Rule, key, now, isForBucket) ?? OfPlan(rule, key, caller, isForBucket);
    }

    /// <summary>The same as <see cref="Choose"/> for a key without an override.</summary>
    public static Rule OfPlan(PlacedRule rule, string key, string? caller, bool isForBucket)
    {
        var planned = rule.For(key, caller);
        return planned.Limit.HasBuckets || !isForBucket ? planned : rule.For(key, null);
    }

    /// <summary>Returns the caller whose limit a bucket follows. A call that does not know its plan keeps that of the last one.</summary>
    public static string? Recall(Rule rule, string? caller, string? last) =>
        CallerText.PlanOf(caller) is not null ? caller : rule is { Plans: null, Override: null } ? null : last;

    /// <summary>Returns the caller that a bucket follows for an operation. Only a request sets the plan of a key.</summary>
    public static string? CallerToFollow(object? op, string? caller, Plans? plans) =>
        plans is not null
        && op is CreditOp or DebitOp or RefundOp or ReturnOp or WithdrawOp or SettleOp or StandingOp or FindReceiptOp or FindRequestOp
            or KeepRequestOp
            ? CallerText.Of(plan: null, CallerText.CycleOf(caller))
            : caller;

    /// <summary>Returns <see cref="OpContext.Plan"/>. The numbers of a prepaid override count under every plan.</summary>
    /// <param name="chosen">The rule that the bucket follows.</param>
    /// <param name="planned">The rule of the plan that the operation names, or else of the key's last one.</param>
    public static LimiterSpec PlanOfOp(Rule chosen, Rule planned) =>
        chosen is { Override: not null, Limit: CreditsSpec } ? chosen.Limit : planned.Limit;

    /// <summary>Returns the plan that a bucket had, by its limit; an empty text for the default, and null if the rule has no such plan.</summary>
    public static string? PlanOf(Rule rule, Bucket bucket)
    {
        var last = !bucket.Spec.HasBuckets && bucket.Resting is { } resting ? resting.All[^1].Bucket.Spec : bucket.Spec;
        return rule.Plans is null || !last.HasBuckets ? null : rule.Limit == last ? "" : rule.Plans.All.FirstOrDefault(plan => plan.Limit == last)?.Value;
    }

    /// <summary>Applies the edits and purges that a bucket has missed, however many they were, and moves it to the limit that its key has now.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="version">The version of the rules that last applied to it.</param>
    /// <param name="chosen">The result of <see cref="Choose"/>.</param>
    /// <param name="marks">The versions that have ended state of the rule.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket CatchUp(Bucket bucket, long version, Rule chosen, RuleMarks marks, long now) =>
        LimitChange.Apply(bucket, chosen.Limit, EndMarkedState(bucket, version, chosen, marks, now), now);

    /// <summary>Moves a bucket to the limit of a plan or an override, with the billing cycle of a caller.</summary>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Follow(Bucket bucket, LimiterSpec limit, OnChange onChange, long now, string? caller = null)
    {
        var cycle = CallerText.CycleOf(caller);
        limit = cycle?.ApplyTo(limit) ?? limit;
        bucket = ReferenceEquals(bucket.Spec, limit) ? bucket : LimitChange.Apply(bucket, limit, onChange, now, isStay: true);
        if (cycle?.Day > 0)
        {
            Recount.ByBillingDay(bucket, now);
        }

        return bucket;
    }

    /// <summary>Returns a bucket as a caller would find it. Only a copy follows that caller.</summary>
    public static Bucket AsSeenBy(string? caller, Bucket bucket, LimiterSpec limit, OnChange onChange, long now) =>
        ReferenceEquals(bucket.Spec, limit) && !CallerText.HasCycle(caller)
            ? bucket
            : Follow(bucket.CopyToLookAt(now), limit, onChange, now, caller);

    /// <summary>Tells a bucket the billing cycle of its caller, if there is one.</summary>
    /// <returns>The same bucket.</returns>
    public static Bucket WithCycle(Bucket bucket, string? caller, long now) =>
        Follow(bucket, bucket.Spec, OnChange.CarryOver, now, caller);

    /// <summary>Adds a stored state of the key to a bucket that began without knowing it.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="used">The permits that the bucket has granted and still counted under its own limit.</param>
    /// <param name="earlier">The stored state, and the version of the rules that last applied to it. Do not use it again.</param>
    /// <param name="chosen">The rule of the bucket.</param>
    /// <param name="marks">The versions that have ended state of the rule.</param>
    /// <param name="now">The current time in ticks.</param>
    public static void Merge(Bucket bucket, long used, (Bucket State, long Version) earlier, Rule chosen, RuleMarks marks, long now)
    {
        var onChange = EndMarkedState(earlier.State, earlier.Version, chosen, marks, now);
        var merged = earlier.State;
        merged.ChargeBookings(now);
        if (IsLasting(merged, now))
        {
            merged = LimitChange.Apply(merged, bucket.Spec, onChange, now);
            if (CountsUse(bucket.Spec))
            {
                merged.Count(used, now);
            }
            else
            {
                merged.Resting?.Count(used, now);
            }

            if (!bucket.IsLeased)
            {
                bucket.ContinueFrom(merged);
            }
        }

        var ids = merged.Ids ?? new();
        foreach (var entry in bucket.Ids?.All ?? [])
        {
            ids.Set(entry);
        }

        bucket.Ledger = Ledger.Of(ids, merged.Resting, bucket.Pause ?? merged.Pause);
        bucket.KeepLog(merged.Log.IsEmpty ? bucket.Log : merged.Log);
    }

    /// <summary>Ends the state that a later purge or edit has ended.</summary>
    /// <returns>How to convert the rest.</returns>
    private static OnChange EndMarkedState(Bucket bucket, long version, Rule chosen, RuleMarks marks, long now)
    {
        if (marks.PurgedAt > version)
        {
            bucket.Run(new EraseOp(), now);
        }

        // Quotas outlive a time without their rule, so only an edit that asks for it resets them.
        if (marks.BucketsSince > version && (marks.QuotasSince > version || !IsLasting(bucket, now)))
        {
            LimitChange.ForgetUse(bucket, now);
            return OnChange.Reset;
        }

        // An edit resets by its mark alone. An override has none.
        return chosen.OnChange == OnChange.Reset && (chosen.Override is null || !bucket.Spec.HasBuckets) ? OnChange.CarryOver : chosen.OnChange;
    }
}
