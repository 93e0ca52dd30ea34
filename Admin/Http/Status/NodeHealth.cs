using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Hosting;

namespace Throttle.Server.Http;

/// <summary>Checks whether this node accepts requests, and writes the bodies of <c>/health/live</c> and <c>/health/ready</c>.</summary>
internal sealed class NodeHealth(
    IRules rules,
    ThrottleApiOptions options,
    IHostApplicationLifetime lifetime,
    IEnumerable<IHealthWarning> parts,
    INodeState? state = null) : IHealthCheck
{
    private string? Warning => state?.Warning ?? parts.JoinWarnings() ?? options.Warning?.Invoke();

    private bool IsStopping => lifetime.ApplicationStopping.IsCancellationRequested;

    /// <summary>
    /// Returns unhealthy as soon as the node begins to stop, and while its <see cref="INodeState"/> is not ready. A faulty edit of the rule
    /// file makes the node degraded, and the rules from before the edit stay in force. So does a warning.
    /// </summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        IsStopping ? HealthCheckResult.Unhealthy()
        : state?.NotReady is { } reason ? HealthCheckResult.Unhealthy(reason)
        : options.RuleFileError?.Invoke() is null && Warning is null ? HealthCheckResult.Healthy()
        : HealthCheckResult.Degraded());

    /// <summary>Writes that the process answers. The check depends on nothing else.</summary>
    public static Task WriteLiveAsync(HttpContext context, HealthReport report) =>
        context.Response.WriteAsJsonAsync(new Bodies.Live("live"), context.RequestAborted);

    /// <summary>Writes whether the node accepts requests, and the version of its rules.</summary>
    public Task WriteReadyAsync(HttpContext context, HealthReport report)
    {
        var reason = report.Entries.Values.Select(entry => entry.Description).FirstOrDefault(description => description is not null);
        return WriteAsync(context, report.Status != HealthStatus.Unhealthy, reason);
    }

    /// <summary>Writes the same for a host whose health checks are not Throttle's.</summary>
    public async Task WriteAsync(HttpContext context, bool isReady, string? reason)
    {
        var current = rules.Current;
        var now = options.Clock.GetUtcNow();
        await context.Response.WriteAsJsonAsync(
            new Bodies.Ready(
                isReady ? "ready" : IsStopping ? "stopping" : "not-ready",
                reason,
                Warning,
                current.Version,
                current.Rules.Length,
                await FileErrorAsync(context).ConfigureAwait(false),
                options.Clock is VirtualTimeProvider,
                Seconds.Of(now),
                now.UtcDateTime),
            context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>Returns the fault of the rule file. The message quotes the file, so only callers that may read the rules receive it.</summary>
    private async Task<string?> FileErrorAsync(HttpContext context) =>
        options.RuleFileError?.Invoke() is not { } error ? null
        : await context.MayAsync(TokenPolicies.Read).ConfigureAwait(false) ? error.Message
        : "The rule file has a fault; the node's log describes it.";
}
