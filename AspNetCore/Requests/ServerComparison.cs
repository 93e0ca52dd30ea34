using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Outlines;

namespace Throttle.AspNetCore.Requests;

/// <summary>
/// Lets the server of a remote throttle compare the application's endpoints with its rules, which the application may not read.
/// It asks in the background: at the start, after the rules may have changed, and after the server did not answer.
/// </summary>
internal sealed class ServerComparison(IServiceProvider services, SetupLog log) : IDisposable
{
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _firstAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile OutlineFindings _findings = OutlineFindings.None;
    private bool _isStarted;

    /// <summary>The server's last answer. It stays in force during an outage.</summary>
    public OutlineFindings Findings => _findings;

    /// <summary>Starts to ask, unless that has begun. Call it when the pipeline is built.</summary>
    /// <returns>Completes when the first call has ended, which the client's time-out bounds. It never throws.</returns>
    public Task StartAsync()
    {
        if (!Volatile.Read(ref _isStarted) && !Interlocked.Exchange(ref _isStarted, true))
        {
            // The calls must not be a part of the trace of the request that happens to start them.
            using (ExecutionContext.SuppressFlow())
            {
                _ = Task.Run(RunAsync, CancellationToken.None);
            }
        }

        return _firstAttempt.Task;
    }

    public void Dispose() => _disposed.TrySetResult();

    private async Task RunAsync()
    {
        try
        {
            var remote = Decorators.Find<IRemoteThrottle>(services.GetService<IThrottle>());
            if (remote is not null && RulesInForce.SourceOf(services) is null)
            {
                var stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
                NameEarlyBranches();
                await FollowAsync(remote, Describe(), stopping).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The application has stopped.
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Warn(e);
        }
        finally
        {
            _firstAttempt.TrySetResult();
        }
    }

    private void NameEarlyBranches()
    {
        var prefixes = services.GetRequiredService<IOptions<ThrottleMiddlewareOptions>>().Value.EarlyBranches;
        if (prefixes.Length > 0 && services.GetRequiredService<RegisteredParts>().HasMiddleware)
        {
            log.Inform($"No rule counts the branches that come before UseThrottle: {string.Join(", ", prefixes)}. "
                + "If a rule of the server is for one, call UseThrottle before that branch, or inside it");
        }
    }

    private ApplicationOutline Describe()
    {
        var endpoints = services.GetService<EndpointDataSource>()?.Endpoints ?? [];
        var options = services.GetRequiredService<IOptions<ThrottleMiddlewareOptions>>().Value;
        var outline = EndpointOutlines.Of(endpoints, options) with
        {
            Attributes = [.. RequestCheck.NamesFromSettings(services, options)],
            HasAttributeCode = options.HasAttributeCode,
        };

        // Without the middleware, only named rules apply.
        return services.GetRequiredService<RegisteredParts>().HasMiddleware ? outline : outline with { Handlers = [] };
    }

    private async Task FollowAsync(IRemoteThrottle remote, ApplicationOutline outline, CancellationToken stopping)
    {
        while (!_disposed.Task.IsCompleted)
        {
            // A change during the call may be missing from its answer.
            List<Task> reasons = [remote.NextRuleChange, _disposed.Task];
            if (await CompareAsync(remote, outline, stopping).ConfigureAwait(false) is { } findings)
            {
                Take(findings);
            }
            else
            {
                reasons.Add(Task.Delay(RetryInterval, TimeProvider.System, stopping));
            }

            _firstAttempt.TrySetResult();

            // Each override changes the rules, so changes can come in quick succession.
            await Task.Delay(ShortestInterval, TimeProvider.System, stopping).ConfigureAwait(false);
            await Task.WhenAny(reasons).WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <returns>Null if the server did not answer.</returns>
    private async Task<OutlineFindings?> CompareAsync(IRemoteThrottle remote, ApplicationOutline outline, CancellationToken stopping)
    {
        try
        {
            return await remote.CompareAsync(outline, stopping).ConfigureAwait(false);
        }
        catch (ArgumentException e) when (outline is { Handlers.Count: > 0, Pages.Count: > 0 })
        {
            // Too many handlers must not change how the pages are limited.
            Warn(e);
            return await CompareAsync(remote, outline with { Handlers = [] }, stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ArgumentException or UnauthorizedAccessException)
        {
            // A retry would get the same answer, and a server locks out an address that keeps sending a wrong token.
            Warn(e);
            return OutlineFindings.None;
        }
    }

    private void Take(OutlineFindings findings)
    {
        _findings = findings;
        foreach (var warning in findings.Warnings)
        {
            log.Warn(warning);
        }
    }

    private void Warn(Exception reason) => log.Warn($"The server cannot compare its rules with the endpoints: {reason.Message}");
}
