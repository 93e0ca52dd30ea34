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

    /// <summary>Whether <see cref="Replay"/> has anything to do.</summary>
    public static bool IsBehind(Followed followed, PlacedRule rule, string key, KeyOverrides overrides, long now)
    {
        var id = rule.Rule.BucketsId;
        var isEdited = followed.Version < rule.Set.Version && rule.Set.PastById[id].LastOrDefault()?.EndedBy > followed.Version;
        return isEdited || overrides.LastChange(id, key, now) > followed.OverridesAt;
    }

    /// <summary>
    /// Applies the changes that a bucket has missed, in order. Changes without a known instant are left to <see cref="KeyLimit.CatchUp"/>.
    /// </summary>
    /// <remarks>
    /// A caller that has chosen the key's limit already passes the <see cref="KeyOverrides.LastChange"/> from before its
    /// choice as <paramref name="upTo"/>. Later changes of the overrides are then left to the next replay.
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
        if (!IsBehind(followed, rule, key, overrides, now))
        {
            return bucket;
        }

        var id = rule.Rule.BucketsId;
        var history = overrides.HistoryOf(id, key);
        var changes = new Queue<long>(ChangesOf(history, followed.OverridesAt, upTo, now));
        var edits = EditsAfter(followed.Version, rule);
        caller ??= KeyLimit.PlanOf(RuleBefore(edits, rule).Rule, bucket);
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
