using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>Counts the use of a key anew under a limit with other periods.</summary>
internal static class Recount
{
    /// <summary>Whether a limit counts use in windows, unlike a level that refills steadily.</summary>
    public static bool IsWindow(LimiterSpec limit) => limit is FixedWindowSpec or SlidingWindowSpec or SlidingLogSpec;

    public static bool HasBillingDay(LimiterSpec limit) => limit is FixedWindowSpec { BillingDayBy: not null };

    /// <summary>Whether two limits have the same windows, and so the same count.</summary>
    public static bool HaveSameWindows(LimiterSpec one, LimiterSpec other) => (one, other) switch
    {
        (FixedWindowSpec a, FixedWindowSpec b) => a == b with { Limit = a.Limit, Lockout = a.Lockout },
        (SlidingWindowSpec a, SlidingWindowSpec b) => a.WindowTicks == b.WindowTicks,
        (SlidingLogSpec a, SlidingLogSpec b) => a.WindowTicks == b.WindowTicks,
        _ => false,
    };

    /// <summary>Returns the permits that a bucket still counts, with their instants, the oldest first.</summary>
    /// <remarks>A bucket can lack permits that nobody has used, because its limit was raised. They are left out.</remarks>
    public static List<LogEntry> UseOf(Bucket bucket, in UseLog log, long now)
    {
        var left = bucket.Used(now);
        if (log.IsEmpty || !KeyLimit.IsQuota(bucket.Spec))
        {
            return [new(now, left)];
        }

        // An old entry can start long before the permits of it that a window still counts.
        var earliest = IsWindow(bucket.Spec) ? now - bucket.Spec.LongestUseTicks : 0;
        var use = new List<LogEntry>();
        foreach (var entry in log.Unpack(stackalloc LogEntry[UseLog.Capacity]))
        {
            use.Insert(0, new(Math.Clamp(log.DateOf(entry), earliest, now), Math.Min(left, entry.Permits)));
            left -= use[0].Permits;
        }

        return use;
    }

    /// <summary>Returns a bucket that has counted the use within the present period of a limit.</summary>
    public static Bucket Under(LimiterSpec limit, List<LogEntry> use, long now)
    {
        use = use.FindAll(entry => entry.Permits > 0 && IsRecent(entry, limit, now));
        var counted = Bucket.Create(limit, use.Count > 0 ? use[0].At : now);
        foreach (var entry in use)
        {
            counted.Count(entry.Permits, limit switch
            {
                // The period is not known before a request names its day.
                FixedWindowSpec { BillingDayBy: not null, Cycle.Day: 0 } => use[^1].At,
                _ when IsWindow(limit) => entry.At,

                // A level refills at its rate only from the change on.
                _ => now,
            });
        }

        if (HasBillingDay(limit) && PeriodOf(counted).GuessedAt is not null)
        {
            PeriodOf(counted).GuessedAt = BillingWindowState.ByChange;
        }

        return counted.Used(now) > 0 ? counted : Bucket.Create(limit, now);
    }

    /// <summary>Scales use to another sum.</summary>
    public static List<LogEntry> Scale(List<LogEntry> use, long sum)
    {
        var scaled = new List<LogEntry>();
        var logged = use.Sum(entry => entry.Permits);
        foreach (var entry in use.Where(entry => entry.Permits > 0))
        {
            var share = FixedWindow.Scale(entry.Permits, sum, logged);
            scaled.Add(entry with { Permits = share });
            sum -= share;
            logged -= entry.Permits;
        }

        return scaled;
    }

    /// <summary>Lets a new window count the use in its period that only resting quotas still know.</summary>
    public static void FromResting(Bucket bucket, RestingLimits resting, in UseLog log, long now)
    {
        foreach (var limit in resting.All.Where(limit => !limit.Bucket.IsBalance))
        {
            limit.Charge(0, now);
            var counted = Under(bucket.Spec, UseOf(limit.Bucket, log, now), now);
            if (counted.Used(now) > bucket.Used(now))
            {
                bucket.ContinueFrom(counted);
            }
        }
    }

    /// <summary>Drops the use from before its billing day that a bucket took over while it did not know that day.</summary>
    public static void ByBillingDay(Bucket bucket, long now)
    {
        if (HasBillingDay(bucket.Spec) && PeriodOf(bucket) is { GuessedAt: BillingWindowState.ByChange, Reserved: 0 })
        {
            bucket.ContinueFrom(Under(bucket.Spec, UseOf(bucket, bucket.Log, now), now));
        }
    }

    /// <summary>Whether some use lies before the present period of a new limit. Between two levels, there are no periods.</summary>
    public static bool HasOldUse(List<LogEntry> use, LimiterSpec from, LimiterSpec to, long now)
    {
        // Without any use, the bucket lacks only permits that it has inherited.
        var used = use.Sum(entry => entry.Permits);
        return (IsWindow(from) || IsWindow(to)) && (used == 0 || CountIn(to, use, now) < used);
    }

    private static ref BillingWindowState PeriodOf(Bucket bucket)
    {
        if (bucket is Bucket<LockoutState<BillingWindowState>> withLockout)
        {
            return ref withLockout.State.Inner;
        }

        return ref ((Bucket<BillingWindowState>)bucket).State;
    }

    private static long CountIn(LimiterSpec limit, List<LogEntry> use, long now) => IsWindow(limit)
        ? Under(limit, use, now).Used(now)
        : use.Where(entry => IsRecent(entry, limit, now)).Sum(entry => entry.Permits);

    private static bool IsRecent(LogEntry entry, LimiterSpec limit, long now) => now - entry.At < limit.RefillTicks;
}
