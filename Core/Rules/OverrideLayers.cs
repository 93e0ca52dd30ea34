using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>An override and the stored plans beneath it. Each plan ends later than the plan above it.</summary>
internal static class OverrideLayers
{
    /// <summary>Returns an override as it is stored in place of another one: with the stored plans that can outlast it.</summary>
    /// <remarks>Its own plan is not kept, so that setting a plan again can bring its end forward. A plan goes beneath a block.</remarks>
    public static KeyOverride Over(this KeyOverride value, KeyOverride? before, long now)
    {
        if (value.Plan is not null && before is { Limit: BlockSpec } && before.IsInForce(now))
        {
            var plans = value.Over(before.Beneath(), now);
            return before with { Then = Keep(plans.Layers()) };
        }

        if (before is null || value is { Plan: not null, Until: null })
        {
            return value with { Then = [] };
        }

        // A block or a limit can be removed at any time.
        var end = value.Plan is null ? now : value.Until!.Value.UtcTicks;
        var kept = before.Layers().Where(layer => layer.Plan is not null && layer.Plan != value.Plan && layer.IsInForce(end));
        return value with { Then = Keep(kept) };
    }

    /// <summary>Returns the override that is left without the top layer; null if there is none.</summary>
    public static KeyOverride? Beneath(this KeyOverride value)
    {
        if (value.Then is not [var next, ..])
        {
            return null;
        }

        return KeyOverride.OfPlan(value.Rule, value.Key, next.Plan, next.Note, next.Until) with { Then = [.. value.Then.Skip(1)] };
    }

    /// <summary>Returns the override without the layers that have ended. If all have, it returns the last one.</summary>
    public static KeyOverride At(this KeyOverride value, long now)
    {
        if (!value.IsInForce(now))
        {
            return value.Beneath()?.At(now) ?? value;
        }

        return value.Then.Count == 0 ? value : value with { Then = [.. value.Then.SkipWhile(plan => plan.Until?.UtcTicks <= now)] };
    }

    /// <summary>Returns each layer as an override of its own, the top one first.</summary>
    public static IEnumerable<KeyOverride> Layers(this KeyOverride value)
    {
        for (var layer = value; layer is not null; layer = layer.Beneath())
        {
            yield return layer with { Then = [] };
        }
    }

    private static ValueList<KeptPlan> Keep(IEnumerable<KeyOverride> plans) =>
        [.. plans.Select(layer => new KeptPlan(layer.Plan!, layer.Note, layer.Until)).TakeLast(KeptPlan.MaxCount)];
}
