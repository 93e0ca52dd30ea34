using Throttle.Core.Buckets;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>The rule of a map, with the overrides. An edit replaces this object, so that other threads see the old rule or the new one.</summary>
internal sealed class MapRule(PlacedRule placed, KeyOverrides overrides)
{
    public PlacedRule Placed => placed;

    public Rule Rule { get; } = placed.Rule;

    /// <inheritdoc cref="KeyLimit.Choose"/>
    public Rule Choose(string key, string? caller, long now) => KeyLimit.Choose(placed, key, caller, overrides, now);

    /// <summary>Applies an edit to one bucket. A map follows each edit at once, so its buckets need no version.</summary>
    /// <returns>The bucket to use from now on.</returns>
    public Bucket CatchUp(Bucket bucket, string key, string? caller, RuleMarks edit, long now) =>
        KeyLimit.CatchUp(bucket, version: 0, Choose(key, caller ?? KeyLimit.PlanOf(Rule, bucket), now), edit, now);
}
