using System.Diagnostics;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using static Throttle.Core.Buckets.KeyLimit;

namespace Throttle.Core.Buckets;

/// <summary>Converts the state of a key from one limit to another. <see cref="KeyLimit"/> decides when.</summary>
/// <remarks>
/// A balance is never converted: it rests while the key has another algorithm. A quota is converted as the rule says, but it also rests if the
/// new limit would forget its use sooner. So a stay under another limit neither destroys nor creates permits.
/// </remarks>
internal static class LimitChange
{
    /// <summary>Moves a bucket to a limit.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="limit">The new limit.</param>
    /// <param name="onChange">How to convert the state, unless it is a balance.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="isStay">Whether a plan or an override brings the limit, not an edit.</param>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Apply(Bucket bucket, LimiterSpec limit, OnChange onChange, long now, bool isStay = false)
    {
        if (bucket.Spec == limit)
        {
            return bucket.ChangeTo(limit, onChange, now);
        }

        Prepare(bucket, limit, onChange, now);
        var hasUse = !bucket.IsUnused(now) || bucket.Resting is { HasQuotas: true };
        if (onChange == OnChange.Reset && (hasUse || !isStay))
        {
            ForgetUse(bucket, now);
        }

        var (from, isUnused) = (bucket.Spec, bucket.IsUnused(now));
        var balance = isUnused && bucket.IsBalance ? null : bucket.Balance;
        var (ids, resting, pause) = (bucket.Ids, bucket.Resting, bucket.Pause);
        var resumable = resting is null ? null : FindResumable(resting, from, limit);
        var isNewCalendar = limit is FixedWindowSpec { Calendar: not null } && !Recount.HaveSameWindows(from, limit);
        var countsResting = isNewCalendar && resting is { HasQuotas: true };
        var log = LogAtChange(bucket, limit, now);
        var change = new Change(limit, onChange, isStay, log, now);
        bucket = Convert(bucket, change, ref resting);
        if (resumable is not null)
        {
            bucket.ContinueFrom(Resume(resumable, change, ref resting));
        }
        else if (countsResting)
        {
            Recount.FromResting(bucket, resting!, log, now);
        }

        // The ids of a short limit end with its buckets.
        var isLasting = IsQuota(from) || from is CreditsSpec || !from.HasBuckets || resting is { All.Count: > 0 };
        var keepsIds = isLasting || (limit.HasBuckets && limit is not QueueSpec) || ids is { HasLasting: true };
        bucket.Ledger = Ledger.Of(keepsIds ? ids : null, resting, pause);
        bucket.KeepLog(bucket.IsUnused(now) && resting is not { HasQuotas: true } ? default : log);
        Debug.Assert(balance is null || bucket.Balance == balance || bucket.IsUnused(now), "No change of the limit moves a balance.");
        return bucket;
    }

    /// <summary>Resets everything but the balance, which keeps its ids, and the receipts of refunds and resets.</summary>
    public static void ForgetUse(Bucket bucket, long now)
    {
        bucket.Peek(0, now);
        bucket.Resting?.ForgetQuotas(Ticks.Never);
        if (!bucket.IsBalance)
        {
            var (ids, resting) = (bucket.Ids, bucket.Resting);
            bucket.Run(new ResetOp(), now);
            bucket.Ledger = Ledger.Of(resting is null ? ids?.CopyLasting() : ids, resting, pause: null);
        }
    }

    /// <summary>Takes from a bucket what a conversion could not carry.</summary>
    private static void Prepare(Bucket bucket, LimiterSpec next, OnChange onChange, long now)
    {
        // Bookings keep their instants only between short limits. A quota that rests or is counted anew must include them.
        if (bucket.Spec.Kind != next.Kind || IsQuota(bucket.Spec) || IsQuota(next) || bucket.Resting is not null)
        {
            bucket.ChargeBookings(now);
        }

        // The cycle of the last caller is not stored, so it must not decide anything.
        bucket.ChangeTo(default(BillingCycle).ApplyTo(bucket.Spec), onChange, now);
    }

    /// <summary>Returns the log that a bucket hands on to its next limit, with the marks for a <see cref="RefundBound"/>.</summary>
    private static UseLog LogAtChange(Bucket bucket, LimiterSpec next, long now)
    {
        var hasLog = IsQuota(bucket.Spec) || bucket.Resting is { HasQuotas: true };
        var log = hasLog ? bucket.Log : LogOfShortLimit(bucket, now);
        if (!Recount.HaveSameWindows(bucket.Spec, next))
        {
            log.Split(now, UseCalendar.Of(bucket.Spec));
            log.ConvertedAt = now;
            log.FadedAt = bucket.Spec is SlidingWindowSpec ? now : log.FadedAt;
        }

        return log;
    }

    /// <summary>A limit without a log has all its use from its latest period, or from longer ago if it has a debt.</summary>
    private static UseLog LogOfShortLimit(Bucket bucket, long now)
    {
        if (!CountsUse(bucket.Spec))
        {
            return UseLog.Of(0, now);
        }

        var age = Math.Max(bucket.Spec.LongestUseTicks, bucket.Peek(0, now).ResetAfterTicks);
        return UseLog.Of(bucket.Used(now), now, first: Math.Max(0, now - age));
    }

    /// <summary>Returns a resting state under a limit, which may have been edited meanwhile.</summary>
    private static Bucket Resume(RestingLimit rested, Change change, ref RestingLimits? resting)
    {
        var resumed = resting!.Resume(rested, change.Now);
        resumed = resumed.Spec == change.Limit ? resumed : Convert(resumed, change, ref resting);

        // A larger level has room for the permits that the resting one could not count.
        resumed.TakeUpTo(rested.Owed, change.Now);
        return resumed;
    }

    /// <summary>Converts a state, or starts a new one if there is no way to convert. The old state rests if the new one would lose it.</summary>
    private static Bucket Convert(Bucket bucket, Change change, ref RestingLimits? resting)
    {
        var (limit, onChange, isStay, _, now) = change;
        var from = bucket.Spec;

        // The owner could have forgotten a full bucket, so it stays full.
        var isUnused = bucket.IsUnused(now) || IsOnlyBillingDay(bucket, limit, now);
        if (bucket.IsBalance && limit is CreditsSpec)
        {
            return bucket.ChangeTo(limit, isUnused ? OnChange.Reset : OnChange.CarryOver, now);
        }

        // A short limit rests, too, during a detour. Otherwise each change of the plan would refill it.
        var mayRest = bucket.IsBalance || IsQuota(from) || (CountsUse(from) && (limit is CreditsSpec || (isStay && IsDetour(limit))));
        var neededUntil = NeededUntil(bucket, limit, resting, now);
        var left = mayRest && (!isUnused || neededUntil > now) ? bucket.CopyState() : null;
        var isConverted = !isUnused && (from.Kind == limit.Kind || (IsConvertible(from) && IsConvertible(limit)));
        var counted = isConverted ? CountAnew(bucket, change) : null;
        bucket = bucket.ChangeTo(limit, isConverted ? onChange : OnChange.Reset, now);
        var isWindowQuota = Recount.IsWindow(limit) && IsQuota(limit);
        if (counted is not null && (isWindowQuota || counted.Used(now) < bucket.Used(now)))
        {
            bucket.ContinueFrom(counted);
        }

        if (left is not null && (!isConverted || LosesUse(left, bucket, change, isCountedAnew: counted is not null)))
        {
            var inherited = IsQuota(limit) && limit.RefillTicks < from.RefillTicks ? bucket.Peek(0, now).ResetAfterTicks : 0;
            var lasts = Math.Max(left.FreshAfter(now), inherited);
            (resting ??= new()).Add(new(left, now, Math.Max(neededUntil, Ticks.Add(now, lasts))));
        }

        return bucket;
    }

    /// <summary>Whether a bucket holds nothing but a billing day, for which the new limit has no use.</summary>
    private static bool IsOnlyBillingDay(Bucket bucket, LimiterSpec to, long now)
    {
        var isLockedOut = bucket.Spec.HasLockout && bucket.Peek(0, now).Remaining == 0;
        return Recount.HasBillingDay(bucket.Spec) && !Recount.HasBillingDay(to) && bucket.Used(now) == 0 && !isLockedOut;
    }

    /// <summary>Returns the new limit with only the use that belongs into its period; null if <c>on-change</c> alone decides.</summary>
    private static Bucket? CountAnew(Bucket bucket, Change change)
    {
        var (to, onChange, isStay, log, now) = change;
        var from = bucket.Spec;
        var isReservedAhead = log.Last > bucket.LatestOf(now);
        var hasQuota = CountsUse(from) && CountsUse(to) && (IsQuota(from) || IsQuota(to));
        if (!hasQuota || isReservedAhead || Recount.HaveSameWindows(from, to))
        {
            return null;
        }

        var use = Recount.UseOf(bucket, log, now);
        if (CountsOnlyUse(from, to, isStay))
        {
            return Recount.Under(to, use, now);
        }

        // Another algorithm keeps the permits that are left, unless it follows the calendar, or old use would count in it.
        var isByWindows = to is FixedWindowSpec { Calendar: not null } || (Recount.IsWindow(to) && from.Kind == to.Kind);
        if (!isByWindows && !Recount.HasOldUse(use, from, to, now))
        {
            return Recount.IsWindow(to) && IsQuota(to) && IsQuota(from) ? DateByUse(bucket, use, change) : null;
        }

        if (onChange == OnChange.Proportional)
        {
            use = Recount.Scale(use, FixedWindow.Scale(bucket.Used(now), to.Quota.Permits, from.Quota.Permits));
        }

        return Recount.Under(to, use, now);
    }

    /// <summary>Returns a window with the count that <c>on-change</c> gives it. That count ends with the use that it stands for.</summary>
    private static Bucket DateByUse(Bucket bucket, List<LogEntry> use, Change change)
    {
        var converted = bucket.CopyState().ChangeTo(change.Limit, change.OnChange, change.Now);
        return Recount.Under(change.Limit, Recount.Scale(use, converted.Used(change.Now)), change.Now);
    }

    /// <summary>Whether a key could gain permits by going back from a converted state to its old limit.</summary>
    private static bool LosesUse(Bucket old, Bucket converted, Change change, bool isCountedAnew)
    {
        var (to, onChange, isStay, _, now) = change;
        if (Recount.HaveSameWindows(old.Spec, to) && old.Spec.Lockout == to.Lockout)
        {
            return false;
        }

        var keepsCount = onChange == OnChange.CarryOver || isCountedAnew;
        var endsSooner = keepsCount && converted.Peek(0, now).ResetAfterTicks < old.FreshAfter(now);
        var hasOtherCount = isStay || old.Spec.Kind != to.Kind
            ? Recount.IsWindow(old.Spec) || Recount.IsWindow(to)
            : isCountedAnew && (Recount.HasBillingDay(to) || converted.Used(now) < old.Used(now));
        return IsDetour(to) || to.RefillTicks < old.Spec.RefillTicks || endsSooner || hasOtherCount || CountsOnlyUse(old.Spec, to, isStay);
    }

    /// <summary>Returns the instant until which a state must rest even if it is unused, in ticks.</summary>
    /// <remarks>
    /// Its requests may still be settled or repeated. And a shorter quota may have inherited use, which the state would inherit back after it
    /// was returned or has refilled. A quota of at least the same period takes both duties over.
    /// </remarks>
    private static long NeededUntil(Bucket bucket, LimiterSpec next, RestingLimits? resting, long now)
    {
        if (bucket.IsBalance)
        {
            var isNeeded = !bucket.IsUnused(now) || bucket.Ids?.All.Any(entry => entry is RequestEntry { IsOfBalance: true, HasEnded: false }) == true;
            return isNeeded ? Ticks.Never : 0;
        }

        return IsQuota(bucket.Spec) && (!CountsUse(next) || next.RefillTicks < bucket.Spec.RefillTicks)
            ? Math.Max(bucket.Ids?.QuotaRequestsEndAt ?? 0, resting?.EndOfQuotas(shorterThan: bucket.Spec) ?? 0)
            : 0;
    }

    /// <summary>
    /// Whether a quota counts only what a smaller limit of a shorter period has granted. If it got just the remainder of that limit, one request
    /// without its plan would cost a customer the month. An edit of the numbers converts as the rule says.
    /// </summary>
    private static bool CountsOnlyUse(LimiterSpec from, LimiterSpec to, bool isStay) =>
        IsQuota(to) && CountsUse(from) && to.Quota.Permits > from.Quota.Permits
        && from.RefillTicks <= to.RefillTicks / 2 && (isStay || from.Kind != to.Kind) && !HasSameRate(from, to);

    /// <summary>Whether a limit is a detour between two plans: it has buckets, but cannot carry the use of one plan to the next.</summary>
    private static bool IsDetour(LimiterSpec limit) => limit is CreditsSpec or ConcurrencySpec;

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

        var same = resting.All.FirstOrDefault(other => other.Bucket.Spec == limit || Recount.HaveSameWindows(other.Bucket.Spec, limit));
        if (same is not null || limit is FixedWindowSpec { Calendar: not null } || Recount.HaveSameWindows(from, limit))
        {
            return same;
        }

        // The limit may have been edited meanwhile. Periods within a factor of two, such as a month and 30 days, count as the same.
        var period = CountsUse(from) ? from.RefillTicks : 0;
        var alike = resting.All
            .Where(other => other.Bucket is { IsBalance: false, Spec: var spec } && spec.RefillTicks >= period && spec.RefillTicks / 2 < limit.RefillTicks
                && (limit.RefillTicks > period || limit.Quota.Permits >= spec.Quota.Permits))
            .MaxBy(other => other.Bucket.Spec.RefillTicks);

        // After a detour, the key goes on from the limit that it had before, as if it had moved directly.
        return alike ?? (IsDetour(from) ? resting.All.LastOrDefault(other => !other.Bucket.IsBalance) : null);
    }

    private readonly record struct Change(LimiterSpec Limit, OnChange OnChange, bool IsStay, UseLog Log, long Now);
}
