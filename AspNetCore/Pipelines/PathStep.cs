using Microsoft.AspNetCore.Http;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>A call of <c>UsePathBase</c>, <c>Map</c> or <c>MapWhen</c> in a pipeline.</summary>
/// <param name="Prefix">The prefix that it takes from the path; empty for <c>MapWhen</c>.</param>
/// <param name="Branch">The steps of its branch; null for <c>UsePathBase</c>.</param>
/// <param name="Condition">Whether a request enters the branch; null if the prefix decides.</param>
internal sealed record PathStep(PathString Prefix, List<PathStep>? Branch = null, Func<HttpContext, bool>? Condition = null)
{
    public bool IsBase => Branch is null;

    /// <summary>Whether the branch chooses an endpoint or a file by the path.</summary>
    public bool IsRouted { get; init; }

    /// <summary>Whether the requests of the branch pass the middleware, before the branch or in it.</summary>
    public bool IsLimited { get; init; }

    /// <summary>Returns the whole prefix of each <c>Map</c> whose branch gives all paths to one handler.</summary>
    public static IEnumerable<PathString> UnroutedPrefixesOf(List<PathStep> steps) => steps.SelectMany(step => step switch
    {
        { Branch: null } or { IsRouted: true } => [],
        { Branch: [], Prefix.HasValue: true } => [step.Prefix],
        _ => UnroutedPrefixesOf(step.Branch).Select(step.Prefix.Add),
    });
}
