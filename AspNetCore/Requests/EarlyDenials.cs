using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.AspNetCore.Answers;
using Throttle.Core;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Counts the responses 401 and 403 of requests that never reach the limit, because authorization or other middleware in front of it answers them.
/// <c>WebApplication</c> adds authorization before all middleware of the application, so only a startup filter sees these.
/// </summary>
internal sealed class EarlyDenials(IOptions<ThrottleMiddlewareOptions> options, RegisteredParts parts, IServiceProvider services) : IStartupFilter
{
    private ThrottleGate Gate => field ??= services.GetRequiredService<ThrottleGate>();

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        if (options.Value.CountedStatuses.Values.Any(statuses => statuses.Any(FailedLogins.IsDenial)))
        {
            app.Use(WatchAsync);
        }

        next(app);
    };

    private async Task WatchAsync(HttpContext context, RequestDelegate next)
    {
        Lazy<Task<Decision?>>? counting = null;
        await using var response = new HeldResponse(context, status => FailedLogins.IsDenial(status) && (counting = Find(context, status)) is not null);
        await next(context).ConfigureAwait(false);
        if (counting is null)
        {
            return;
        }

        await response.DisposeAsync().ConfigureAwait(false);
        if (await counting.Value.ConfigureAwait(false) is { } lockout && !context.Response.HasStarted)
        {
            context.Response.Clear();
            await Gate.LockOutAsync(context, lockout).ConfigureAwait(false);
        }
        else
        {
            await response.WriteBodyAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Reads the request at the moment of its denial, before an error page changes its path and its endpoint.</summary>
    /// <returns>Counts the denial, and returns the lockout; null if no rule for failed logins can be left to ask.</returns>
    private Lazy<Task<Decision?>>? Find(HttpContext context, int status)
    {
        var asksMatching = parts.HasMiddleware || context.GetEndpoint()?.Metadata.GetMetadata<IThrottleMetadata>() is not null;
        var rules = Array.FindAll(
            ThrottleFeature.NotAsked(context, NamedRules.OfEndpoint(context)), rule => rule is null ? asksMatching : Gate.Logins.Counts(rule, status: null));
        if (rules.Length == 0 || RequestAttributes.OfDenied(context, options.Value) is not { } attributes)
        {
            return null;
        }

        // Middleware may set the status and still pass the request on to the limit.
        var counting = new Lazy<Task<Decision?>>(async () =>
        {
            var awaited = await AwaitedAttributes.OfDeniedAsync(context, options.Value).ConfigureAwait(false);
            var all = awaited.Length == 0 ? attributes : attributes.Behind(awaited);
            return await Gate.Logins.AskAsync(new(all), ThrottleFeature.NotAsked(context, rules), status).ConfigureAwait(false);
        });

        // Middleware that has kept the original body can start the response by itself.
        context.Response.OnStarting(async () =>
        {
            if (!counting.IsValueCreated && await counting.Value.ConfigureAwait(false) is { } lockout)
            {
                context.Response.StatusCode = ApiProblem.StatusOf(lockout);
                RateLimitFields.Set(context.Response.Headers, lockout);
            }
        });
        return counting;
    }
}
