using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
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
        if (options.Value.CountedStatuses.Values.Any(statuses => statuses.Any(IsDenial)))
        {
            app.Use(WatchAsync);
        }

        next(app);
    };

    private static bool IsDenial(int status) => status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden;

    private async Task WatchAsync(HttpContext context, RequestDelegate next)
    {
        Denial? denial = null;
        await using var response = new HeldResponse(context, status => IsDenial(status) && (denial = Find(context, status)) is not null);
        await next(context).ConfigureAwait(false);
        if (denial is null)
        {
            return;
        }

        // A locked-out client must get the same answer for wrong and right credentials, or it could go on guessing.
        await response.DisposeAsync().ConfigureAwait(false);
        if (await denial.Counting.Value.ConfigureAwait(false) is { } refusal && !context.Response.HasStarted)
        {
            context.Response.Clear();
            await Gate.RefuseAsync(context, refusal.Rule?.Id, refusal).ConfigureAwait(false);
        }
        else
        {
            await response.WriteBodyAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Reads the request at the moment of its denial, before an error page changes its path and its endpoint.</summary>
    /// <returns>Null if no rule that counts this status can be left to ask.</returns>
    private Denial? Find(HttpContext context, int status)
    {
        var asksMatching = parts.HasMiddleware || context.GetEndpoint()?.Metadata.GetMetadata<IThrottleMetadata>() is not null;
        var rules = Array.FindAll(Gate.OpenRulesOf(context), rule => rule is null ? asksMatching : Counts(rule, status));
        if (rules.Length == 0 || RequestAttributes.OfDenied(context, options.Value) is not { } attributes)
        {
            return null;
        }

        var denial = new Denial(new(() => CountAsync(context, status, new(attributes), rules)));

        // Middleware that has kept the original body can start the response by itself.
        context.Response.OnStarting(async () =>
        {
            if (!denial.Counting.IsValueCreated && await denial.Counting.Value.ConfigureAwait(false) is { } refusal)
            {
                context.Response.StatusCode = Answers.ApiProblem.StatusOf(refusal);
                Answers.RateLimitFields.Set(context.Response.Headers, refusal);
            }
        });
        return denial;
    }

    private bool Counts(string rule, int status) => options.Value.CountedStatuses.TryGetValue(rule, out var statuses) && statuses.Contains(status);

    /// <summary>Takes a permit from each rule that counts the status. A client that hangs up counts, too.</summary>
    /// <returns>The first refusal; null if there is none.</returns>
    private async Task<Decision?> CountAsync(HttpContext context, int status, ThrottleRequest request, string?[] rules)
    {
        var throttle = services.GetRequiredService<IThrottle>();
        var matching = rules.Contains(null) ? (await throttle.PeekAsync(request, CancellationToken.None).ConfigureAwait(false)).Rules.Select(answer => answer.Rule.Id) : [];
        Decision? refusal = null;
        foreach (var rule in matching.Concat(rules.OfType<string>()).Distinct(StringComparer.Ordinal).Where(rule => Counts(rule, status)))
        {
            // An error page may have passed the limit in the meantime.
            if (context.Features.Get<IThrottleFeature>() is not ThrottleFeature feature || !feature.Has(rule))
            {
                await using var lease = await throttle.LeaseAsync(request with { Rule = rule }, cancellationToken: CancellationToken.None).ConfigureAwait(false);
                refusal ??= lease.Decision.IsAllowed ? null : lease.Decision;
            }
        }

        return refusal;
    }

    private sealed record Denial(Lazy<Task<Decision?>> Counting);
}
