using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary>The names of outcomes in queries and answers.</summary>
internal static class Outcomes
{
    private static readonly (string Name, UsageOutcome Outcome)[] All =
    [
        ("refused", UsageOutcome.Refused), ("allowed", UsageOutcome.Allowed), ("shadowRefused", UsageOutcome.ShadowRefused), ("error", UsageOutcome.Error),
    ];

    public static string NameOf(UsageOutcome outcome) => All.First(pair => pair.Outcome == outcome).Name;

    /// <summary>Reads the field outcome of a query. Without one, refusals are meant.</summary>
    /// <exception cref="ApiProblemException">There is no such outcome.</exception>
    public static UsageOutcome Read(string? name) => Array.FindIndex(All, pair => pair.Name == (name ?? All[0].Name)) is >= 0 and var place
        ? All[place].Outcome
        : throw new ApiProblemException(ApiProblem.InvalidField("outcome", $"'{name}'", "refused, allowed, shadowRefused or error"));
}
