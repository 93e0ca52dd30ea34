using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Builder.Extensions;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Pipelines;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the prefixes of <c>UsePathBase</c>. A request without one reaches the same handler, and does not show it.</summary>
internal sealed class PathBaseSearch(IOptions<ThrottleMiddlewareOptions> options, SetupLog log) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(pipeline =>
        {
            Take(PipelineWalk.Of(app, pipeline, typeof(ThrottleMiddleware)));
            return pipeline;
        });
        next(app);
    };

    /// <summary>A Native AOT program keeps the constructors of middleware only if its code may use it.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "An annotation would keep them in every program.")]
    private static bool HasConstructors(Type middleware) => middleware.GetConstructors().Length > 0;

    private void Take(PipelineWalk walk)
    {
        options.Value.PathBases = PathBases.Of(walk.Steps);
        options.Value.Branches = [.. PathStep.UnroutedPrefixesOf(walk.Steps)];

        // A Native AOT program may hide a UseThrottle in a branch.
        if (RuntimeFeature.IsDynamicCodeSupported)
        {
            var early = walk.Steps.Where(step => step is { IsBase: false, IsLimited: false, Prefix.HasValue: true });
            options.Value.EarlyBranches = [.. early.Select(step => step.Prefix)];
        }
        else if (walk.HasBranch && HasConstructors(typeof(UsePathBaseMiddleware)))
        {
            // If it has found no base at all, then that of the program is hidden.
            var tell = options.Value.PathBases == PathBases.None ? log.Warn : log.Inform;
            tell("In a Native AOT program, Throttle finds the UsePathBase of a Map or MapWhen only if it is the first call in that "
                + "branch. Otherwise clients can avoid a rule by adding or omitting the base, so move UsePathBase there");
        }
    }
}
