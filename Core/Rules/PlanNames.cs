namespace Throttle.Core.Rules;

/// <summary>The names by which administrators choose a plan. Unlike a request, they must name one that exists.</summary>
internal static class PlanNames
{
    /// <summary>The name of the rule's own limit.</summary>
    public const string Default = "default";

    /// <summary>Returns the plans of a rule, beginning with the default; none if the rule has one limit.</summary>
    public static string[] Of(Rule rule) => rule.Plans is null ? [] : [Default, .. rule.Plans.All.Select(plan => plan.Value)];

    /// <summary>Explains why a rule lacks a plan; null if it has the plan. The text continues a sentence.</summary>
    public static string? ObstacleIn(Rule rule, string plan)
    {
        if (rule.Plans is null)
        {
            return $"the plan is '{ShownText.Of(plan)}', and the rule has no plans; use a limit";
        }

        var names = Of(rule);
        return names.Contains(plan, StringComparer.Ordinal)
            ? null
            : $"the rule has no plan '{ShownText.Of(plan)}'; use {string.Join(", ", names)}";
    }
}
