using Microsoft.AspNetCore.Http;

namespace Throttle.AspNetCore.Pipelines;

/// <summary>The prefixes of an application's <c>UsePathBase</c>, and the branches in which they stand.</summary>
internal sealed class PathBases
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    private readonly List<PathStep> _steps;
    private readonly PathString[] _prefixes;

    private PathBases(List<PathStep> steps)
    {
        _steps = steps;
        _prefixes = [.. Flatten(steps).Select(step => step.Prefix).Where(prefix => prefix.HasValue)];
        All = [.. BasesOf(steps).Distinct()];
    }

    public static PathBases None { get; } = new([]);

    /// <summary>Each base, behind the prefixes of its branches.</summary>
    public PathString[] All { get; }

    public static PathBases Of(List<PathStep> steps) => BasesOf(steps).Any() ? new(steps) : None;

    /// <summary>Whether a request has a base that its <c>UsePathBase</c> has not taken yet.</summary>
    public bool HasUntaken(HttpRequest request) => All.Length > 0 && !request.PathBase.HasValue && StartsWithAny(request.Path, All);

    /// <summary>Returns the paths by which a request reaches its handler. The request may be before or behind any of the steps.</summary>
    /// <param name="context">The request.</param>
    /// <param name="path">Its path without <see cref="HttpRequest.PathBase"/>.</param>
    /// <param name="claimedLength">The length of its <see cref="ClaimedBase"/>.</param>
    public BasedPaths PathsOf(HttpContext context, PathString path, int claimedLength)
    {
        var pathBase = context.Request.PathBase;
        var paths = new BasedPaths(pathBase.Add(path), path);
        paths.TakeClaimedBase(claimedLength);
        paths.TakeForeignBase(FindFirstPrefix(pathBase.Value?[claimedLength..] ?? ""));
        var steps = _steps;
        while (steps is not null)
        {
            steps = Pass(steps, paths, context);
        }

        paths.TakeForeignBase(int.MaxValue);
        return paths;
    }

    private static IEnumerable<PathStep> Flatten(List<PathStep> steps) =>
        steps.SelectMany(step => Flatten(step.Branch ?? []).Prepend(step));

    private static IEnumerable<PathString> BasesOf(List<PathStep> steps) =>
        steps.SelectMany(step => step.Branch is null ? [step.Prefix] : BasesOf(step.Branch).Select(step.Prefix.Add));

    private static bool StartsWithAny(PathString path, PathString[] prefixes) =>
        Array.Exists(prefixes, prefix => path.StartsWithSegments(prefix, AnyCase));

    /// <summary>Does to a path what the steps would do. Returns the branch that the request enters, or null.</summary>
    private static List<PathStep>? Pass(List<PathStep> steps, BasedPaths paths, HttpContext context)
    {
        foreach (var step in steps)
        {
            if (step.IsBase)
            {
                paths.TakeBase(step.Prefix);
            }
            else if (paths.Rest.StartsWithSegments(step.Prefix, AnyCase) && MeetsCondition(step, paths.Rest, context))
            {
                paths.TakeBranch(step.Prefix);
                return step.Branch;
            }
        }

        return null;
    }

    /// <summary>Asks the application's condition with the path that it sees at its own place in the pipeline.</summary>
    private static bool MeetsCondition(PathStep step, PathString path, HttpContext context)
    {
        if (step.Condition is null)
        {
            return true;
        }

        var current = context.Request.Path;
        context.Request.Path = path;
        try
        {
            return step.Condition(context);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // It may need later middleware. A request that may enter the branch must not escape the limit.
            return true;
        }
        finally
        {
            context.Request.Path = current;
        }
    }

    /// <summary>Returns where the first known prefix starts. The text before it is from the server or from other middleware.</summary>
    private int FindFirstPrefix(string text)
    {
        for (var start = 0; start < text.Length; start++)
        {
            if (text[start] == '/' && StartsWithAny(new(text[start..]), _prefixes))
            {
                return start;
            }
        }

        return text.Length;
    }
}
