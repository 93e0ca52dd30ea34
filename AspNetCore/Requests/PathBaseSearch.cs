using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Pipelines;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the prefixes of <c>UsePathBase</c>. A request without one reaches the same handler, and does not show it.</summary>
internal sealed class PathBaseSearch(IOptions<ThrottleMiddlewareOptions> options) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(pipeline =>
        {
            options.Value.PathBases = PathBases.Of(PipelineWalk.StepsOf(app, pipeline));
            return pipeline;
        });
        next(app);
    };
}
