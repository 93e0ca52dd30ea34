using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>
/// The circuit breaker for the whole cluster, in a process without buckets. After the last connection was lost or a call has failed, it probes the gateways. If none
/// answers for a whole time-out, calls fail at once until one does.
/// </summary>
/// <remarks>The number of connections alone would not do: a frozen silo keeps its connection, and a client connects to a new silo only on demand.</remarks>
internal sealed partial class ClusterCircuit(
    IServiceProvider services,
    IOptions<ThrottleClientOptions> options,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time,
    ILogger<ClusterCircuit> log,
    CallRejections rejections) : IClusterConnectionStatusObserver, IDisposable
{
    // A client reaches each grain through one gateway, so probes take turns among several grains.
    private const int ProbedGrains = 16;
    private const int FewestProbes = 8;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    // Orleans logs every probe that fails.
    private static readonly TimeSpan PauseWhileOpen = TimeSpan.FromSeconds(1);

    private TaskCompletionSource? _answered;
    private volatile Task? _openUntil;
    private volatile Func<bool>? _hasOtherHosts;
    private volatile bool _isCutOff;
    private volatile bool _isEnabled;
    private volatile bool _isDisposed;

    /// <summary>Whether no gateway answers, or this silo has lost its cluster, so that calls fail at once.</summary>
    public bool IsOpen => _isCutOff || _openUntil is { IsCompleted: false };

    /// <summary>Whether this process is a stopping silo, and no other one is active.</summary>
    public bool HasNoHost => _hasOtherHosts is { } hasOtherHosts && !hasOtherHosts();

    /// <summary>Notes that this process is a silo that activates no more grains.</summary>
    public void EndHosting(Func<bool> hasOtherHosts) => _hasOtherHosts = hasOtherHosts;

    /// <summary>Notes whether this process is a silo that has closed its buckets, and reaches no other one.</summary>
    public void SetCutOff(bool isCutOff) => _isCutOff = isCutOff;

    /// <summary>Lets the circuit open. A silo with buckets of its own never loses all of them, so it does not call this.</summary>
    public void Enable() => _isEnabled = true;

    /// <summary>Finds out whether any silo still answers.</summary>
    public void Suspect()
    {
        if (_isEnabled)
        {
            _ = WhenAnsweredAsync();
        }
    }

    /// <summary>Whether a silo with Throttle's grains answers within the time-out.</summary>
    public async Task<bool> IsAnsweringAsync(CancellationToken cancellationToken)
    {
        if (IsOpen)
        {
            return false;
        }

        var answered = WhenAnsweredAsync();
        var timeout = Timeouts.OfCall(options.Value.Timeout, time);
        await answered.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return answered.IsCompleted;
    }

    public void NotifyGatewayCountChanged(int currentNumberOfGateways, int previousNumberOfGateways, bool connectionRecovered)
    {
        if (connectionRecovered && IsOpen && Volatile.Read(ref _answered) is { } answered)
        {
            _ = Task.Run(() => ProbeAsync(0, answered), CancellationToken.None);
        }
    }

    public void NotifyClusterConnectionLost() => Suspect();

    public void Dispose() => _isDisposed = true;

    /// <summary>Completes when a probe is answered. All callers share one series of probes.</summary>
    private Task WhenAnsweredAsync()
    {
        var last = Volatile.Read(ref _answered);
        if (last is { Task.IsCompleted: false })
        {
            return last.Task;
        }

        var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _answered, next, last) is { } other && other != last)
        {
            return other.Task;
        }

        // The probes must not be a part of the caller's request, which ends earlier.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => WatchAsync(next), CancellationToken.None);
        }

        return next.Task;
    }

    private async Task WatchAsync(TaskCompletionSource answered)
    {
        // Probes are counted in place of time, so that a pause of this process opens no circuit.
        var patience = Math.Max(FewestProbes, Timeouts.OfCall(options.Value.Timeout, time).Ticks / Pause.Ticks);
        for (var sent = 0L; !_isDisposed && !answered.Task.IsCompleted; sent++)
        {
            if (sent == patience && _isEnabled)
            {
                _openUntil = answered.Task;
                LogOpened(log);
            }

            _ = ProbeAsync(sent % ProbedGrains, answered);
            await Task.Delay(sent < patience ? Pause : PauseWhileOpen, time).ConfigureAwait(false);
        }

        if (!_isDisposed && _openUntil == answered.Task)
        {
            LogClosed(log);
        }
    }

    private async Task ProbeAsync(long grain, TaskCompletionSource answered)
    {
        try
        {
            // The factory is no constructor parameter, because the client creates its observers while it is itself being created.
            var batches = services.GetRequiredService<IGrainFactory>().GetBatchGrain(grain);
            await batches.IsSilentAsync(0, CancellationToken.None).ConfigureAwait(false);
            answered.TrySetResult();
        }
        catch (Exception e)
        {
            // The next probe may take another gateway.
            rejections.Note("the cluster", e);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "No silo with Throttle's grains answers. Until one does, on-error decides at once")]
    private static partial void LogOpened(ILogger log);

    [LoggerMessage(2, LogLevel.Information, "The cluster answers again")]
    private static partial void LogClosed(ILogger log);
}
