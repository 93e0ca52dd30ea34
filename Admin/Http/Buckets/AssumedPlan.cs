using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>The plan under which a key is explained.</summary>
/// <param name="Name">The plan.</param>
/// <param name="Source">The origin of the plan, as the API names it.</param>
internal sealed record AssumedPlan(string Name, string Source)
{
    private const string Given = "given";
    private const string Override = "override";
    private const string LastRequest = "lastRequest";
    private const string Default = "default";

    /// <summary>Whether the key's requests may name another plan. A plan that blocks or is unlimited never reaches the bucket.</summary>
    public bool IsUncertain => Source is LastRequest or Default;

    /// <summary>The other plans under which a request would be refused; null if the plan is certain.</summary>
    public string[]? Refusing { get; init; }

    /// <summary>The sentence before the answer.</summary>
    public string Introduction => Source switch
    {
        Given => $"This assumes the given plan '{Name}'.",
        Override => $"The key has the stored plan '{Name}', whichever plan its requests name.",
        LastRequest => $"This assumes the plan '{Name}', from the last request that reached the bucket.",
        _ => $"The key's plan is not known, so this assumes '{Name}'.",
    };

    /// <returns>Null if the plan does not matter: the rule has none, or an override has its own limit.</returns>
    public static AssumedPlan? Of(Rule rule, KeyOverride? own, string? given, Standing? standing)
    {
        if (own is not null || rule.Plans is null)
        {
            return rule.Plans is not null && own?.Plan is { } stored ? new(stored, Override) : null;
        }

        if (given is not null)
        {
            return new(given, Given);
        }

        // Engines forget an unused bucket at different times, and its plan with it.
        return standing is { IsUsed: true, Plan: { } last }
            ? new(PlanNames.ObstacleIn(rule, last) is null ? last : PlanNames.Default, LastRequest)
            : new(PlanNames.Default, Default);
    }
}
