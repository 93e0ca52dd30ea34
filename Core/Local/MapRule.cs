using Throttle.Core.Buckets;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>The rule of a map, with the overrides. An edit replaces this object, so that other threads see the old rule or the new one.</summary>
internal sealed class MapRule(PlacedRule placed, KeyOverrides overrides)
{
    public PlacedRule Placed => placed;

    public Rule Rule { get; } = placed.Rule;

    /// <inheritdoc cref="KeyLimit.Choose"/>
    public Rule Choose(string key, string? caller, long now) => KeyLimit.Choose(placed, key, caller, overrides, now);

    /// <inheritdoc cref="KeyOverrides.LastChange"/>
    public long LastChange(string key, long now) => overrides.LastChange(Rule.BucketsId, key, now);

    /// <summary>Applies the starts and ends of overrides that a bucket has missed.</summary>
    /// <returns>The bucket to use from now on, and its new <see cref="Followed.OverridesAt"/>.</returns>
    public (Bucket Bucket, long OverridesAt) Replay(
        Bucket bucket, long overridesAt, string key, string? caller, long now, long upTo = Ticks.Never)
    {
        var followed = new Followed(placed.Set.Version, overridesAt);
        bucket = LimitHistory.Replay(bucket, ref followed, placed, key, caller, overrides, now, upTo);
        return (bucket, followed.OverridesAt);
    }

    /// <summary>Applies an edit to one bucket. A map follows each edit at once, so its buckets need no version.</summary>
    /// <returns>The bucket to use from now on.</returns>
    public Bucket CatchUp(Bucket bucket, string key, string? caller, RuleMarks edit, long now) =>
        KeyLimit.CatchUp(bucket, version: 0, Choose(key, caller ?? KeyLimit.PlanOf(Rule, bucket), now), edit, now);
}
