using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// The limits that edits and overrides have given a key over time. A bucket follows each change as of its instant, so the result does not
/// depend on when the bucket is touched.
/// </summary>
internal static class LimitHistory
{
    // Older changes are taken to have arrived. The pages of overrides usually reach a silo within a second of each other.
    private const long LongestDelayTicks = 10 * TimeSpan.TicksPerMinute;

    /// <summary>Returns the limit that would have answered a request at an instant, unless an override had blocked the key.</summary>
    public static LimiterSpec LimitAt(PlacedRule rule, string key, string? caller, KeyOverrides overrides, long instant)
    {
        var id = rule.Rule.BucketsId;
        var then = rule.Set.PastById[id].FirstOrDefault(past => past.EndedAt > instant)?.Placed ?? rule;
        return Choose(then, key, caller, overrides.HistoryOf(id, key), instant, isForBucket: false).Limit;
    }

    /// <summary>Returns the known instants from which <see cref="LimitAt"/> may have another result, in order.</summary>
    public static IEnumerable<long> ChangesOf(PlacedRule rule, string key, KeyOverrides overrides, long now)
    {
        var id = rule.Rule.BucketsId;
        var edits = rule.Set.PastById[id].Select(past => past.EndedAt);
        return ChangesOf(overrides.HistoryOf(id, key), after: ChangeClock.Unknown, upTo: Ticks.Never, now).Union(edits).Order();
    }

    /// <summary>Whether <see cref="Replay"/> may have anything to do for a bucket with a limit.</summary>
    public static bool IsBehind(
        LimiterSpec limit, Followed followed, PlacedRule rule, string key, string? caller, KeyOverrides overrides, long now)
    {
        var id = rule.Rule.BucketsId;
        var isEdited = followed.Version < rule.Set.Version && rule.Set.PastById[id].LastOrDefault()?.EndedBy > followed.Version;
        var changedAt = overrides.LastChange(id, key, now);
        if (isEdited || changedAt > followed.OverridesAt)
        {
            return true;
        }

        // A change that arrives after a later one shows only in the limit.
        return changedAt > ChangeClock.Unknown && KeyLimit.Choose(rule, key, caller, overrides, now).Limit != limit;
    }

    /// <summary>
    /// Applies the changes that a bucket has missed, in order. Changes without a known instant are left to <see cref="KeyLimit.CatchUp"/>.
    /// </summary>
    /// <remarks>
    /// Overrides that changed after <paramref name="upTo"/> are left to the next replay. If you have chosen the key's limit
    /// before this call, pass the <see cref="KeyOverrides.LastChange"/> that you read before that choice.
    /// </remarks>
    /// <returns>The bucket to use from now on.</returns>
    public static Bucket Replay(
        Bucket bucket,
        ref Followed followed,
        PlacedRule rule,
        string key,
        string? caller,
        KeyOverrides overrides,
        long now,
        long upTo = Ticks.Never)
    {
        if (!IsBehind(bucket.Spec, followed, rule, key, caller, overrides, now))
        {
            return bucket;
        }

        var id = rule.Rule.BucketsId;
        var history = overrides.HistoryOf(id, key);
        var changes = new Queue<long>(ChangesOf(history, followed.OverridesAt, upTo, now));
        var edits = EditsAfter(followed.Version, rule);
        caller ??= KeyLimit.PlanOf(RuleBefore(edits, rule).Rule, bucket);
        if (HasMissedChange(bucket, followed.OverridesAt, RuleBefore(edits, rule), key, caller, history, now))
        {
            changes = new([followed.OverridesAt, .. changes]);
        }

        while (changes.Count > 0 || edits.Count > 0)
        {
            if (changes.Count > 0 && (edits.Count == 0 || changes.Peek() < edits.Peek().EndedAt))
            {
                followed = followed with { OverridesAt = changes.Dequeue() };
                var chosen = Choose(RuleBefore(edits, rule), key, caller, history, followed.OverridesAt, isForBucket: true);
                bucket = KeyLimit.Follow(bucket, chosen.Limit, chosen.OnChange, InstantFor(bucket, followed.OverridesAt, now));
            }
            else
            {
                var edit = edits.Dequeue();
                var overridesAt = Math.Max(edit.EndedAt, followed.OverridesAt);
                var chosen = Choose(RuleBefore(edits, rule), key, caller, history, overridesAt, isForBucket: true);
                var marks = rule.Set.MarksOf(id).UpTo(edit.EndedBy);
                bucket = KeyLimit.CatchUp(bucket, followed.Version, chosen, marks, InstantFor(bucket, edit.EndedAt, now));
                followed = followed with { Version = edit.EndedBy };
            }
        }

        return bucket;
    }

    /// <summary>Returns the ticks until a bucket is fresh after the changes that it has missed. The bucket does not change.</summary>
    public static long TimeInUse(
        Bucket bucket, Followed followed, PlacedRule rule, string key, string? caller, KeyOverrides overrides, long now) =>
        Replay(bucket.Copy(), ref followed, rule, key, caller, overrides, now).FreshAfter(now);

    /// <summary>Whether a change from before a date has arrived only after the bucket had followed that date.</summary>
    /// <remarks>Overrides reach a silo page by page, and one can end there while its renewal is on the way.</remarks>
    private static bool HasMissedChange(
        Bucket bucket, long followedAt, PlacedRule rule, string key, string? caller, DatedOverride[] history, long now)
    {
        var earliest = Math.Max(ChangeClock.Unknown, followedAt - LongestDelayTicks);
        if (!ChangesOf(history, after: earliest, upTo: followedAt - 1, now).Any())
        {
            return false;
        }

        // A call that meets a change can give the bucket a newer limit than that of its date.
        var usedAt = Ticks.Add(bucket.LatestOf(followedAt), Ticks.PerSecond);
        var dates = ChangesOf(history, after: followedAt, upTo: usedAt, now).Prepend(followedAt);
        var choices = dates.Select(date => Choose(rule, key, caller, history, date, isForBucket: true)).ToList();
        if (choices.Exists(choice => choice.Limit == bucket.Spec))
        {
            return false;
        }

        // Without an override on either side, the difference is one between callers.
        return choices[0].Override is not null || history.Any(one => OverrideTable.Apply(one.Value, rule.Rule)?.Limit == bucket.Spec);
    }

    private static Queue<PastLimits> EditsAfter(long version, PlacedRule rule) =>
        new(rule.Set.PastById[rule.Rule.BucketsId].Where(past => past.EndedBy > version));

    private static PlacedRule RuleBefore(Queue<PastLimits> edits, PlacedRule present) => edits.Count > 0 ? edits.Peek().Placed : present;

    private static IEnumerable<long> ChangesOf(DatedOverride[] history, long after, long upTo, long now) => history
        .SelectMany(one => new[] { one.SetAt, one.LastChange(now) })
        .Where(at => at > after && at <= upTo)
        .Distinct()
        .Order();

    /// <summary>A change takes a moment to reach a silo, so the bucket may have been used after it.</summary>
    private static long InstantFor(Bucket bucket, long date, long now) =>
        date == ChangeClock.Unknown ? now : Math.Min(now, bucket.LatestOf(ChangeClock.InstantOf(date)));

    private static Rule Choose(PlacedRule rule, string key, string? caller, DatedOverride[] history, long instant, bool isForBucket)
    {
        foreach (var one in history.Where(one => one.Covers(instant)))
        {
            if (OverrideTable.Apply(one.Value, rule.Rule) is { } own && (own.Limit.HasBuckets || !isForBucket))
            {
                return own;
            }
        }

        return KeyLimit.OfPlan(rule, key, caller, isForBucket);
    }
}
