using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Hosting.Engines;

namespace Throttle.Replicas;

/// <summary>This process among the replicas of its application: alone, or joined through a private silo. Safe for concurrent use.</summary>
/// <remarks>Nothing here loads Orleans, so the application answers before a silo exists. <see cref="SiloKeeper"/> makes the transitions.</remarks>
internal sealed partial class Replica : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan LongestWait = Timeouts.OfCall(TimeSpan.FromSeconds(20));

    private readonly Lock _gate = new();
    private readonly ILogger _log;

    // They have no timers, so they need no disposal.
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stopped = new();

    private Task? _keeping;
    private volatile TaskCompletionSource _attempt = NewAttempt();
    private volatile JoinedSilo? _silo;
    private volatile ReplicaProblem? _problem;
    private volatile ThrottleEngine _alone;

    public Replica(IServiceProvider application, ILogger<Replica> log)
    {
        Application = application;
        _log = log;
        Options = application.GetKeyedService<LocalThrottleOptions>(ISharedEngine.DeclaredKey) ?? new();
        Time = Options.TimeProvider != TimeProvider.System ? Options.TimeProvider : application.GetService<TimeProvider>() ?? TimeProvider.System;
        Rules = new(application.GetRequiredKeyedService<IRules>(ISharedEngine.DeclaredKey), this);
        Counts = new(Rules, Time);
        RenewInstruments();
    }

    public IServiceProvider Application { get; }

    /// <summary>The options that the application gave the in-process engine.</summary>
    public LocalThrottleOptions Options { get; }

    public int MonitoredKeys => MonitorDemand.KeysOf(Application, Options.MonitoredKeys);

    public TimeProvider Time { get; }

    public ReplicaRules Rules { get; }

    public LocalCounts Counts { get; }

    public ThrottleInstruments Instruments { get; private set; }

    /// <summary>The silo; null while this replica is alone.</summary>
    public JoinedSilo? Silo => _silo;

    /// <summary>The engine that answers now.</summary>
    public IThrottle Throttle => _silo?.Throttle ?? _alone;

    /// <summary>The reason why the last attempt to join has failed; null once one has succeeded.</summary>
    public ReplicaProblem? Problem => _problem;

    /// <summary>Whether a silo is on its way, and nothing is known that would keep it from joining.</summary>
    public bool IsJoining => !_attempt.Task.IsCompleted;

    public string? Warning => _silo is { } silo ? silo.Warning : _problem?.Health ?? "This replica is joining the others.";

    /// <summary>Begins to join in the background. Further calls have no effect.</summary>
    public void Start()
    {
        if (Volatile.Read(ref _keeping) is not null)
        {
            return;
        }

        // The silo must not inherit a request's context, or the listener with which a test or a build intercepts the next host.
        using var suppressed = ExecutionContext.SuppressFlow();
        lock (_gate)
        {
            _keeping ??= Task.Run(KeepAsync, CancellationToken.None);
        }
    }

    /// <summary>Waits while this replica <see cref="IsJoining"/>, for a limited time.</summary>
    public async ValueTask WaitForJoinAsync(CancellationToken cancellationToken)
    {
        Start();
        await _attempt.Task.WaitAsync(LongestWait, TimeProvider.System, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Returns a service of the silo, after a wait for the join; null if this replica is alone.</summary>
    public async ValueTask<TService?> FindAsync<TService>(CancellationToken cancellationToken)
        where TService : class
    {
        await WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        return _silo?.Find<TService>();
    }

    /// <summary>Calls a service of the silo, after a wait for the join.</summary>
    /// <exception cref="FailureException">This replica is alone.</exception>
    public async ValueTask<TResult> AskAsync<TService, TResult>(Func<TService, ValueTask<TResult>> ask, CancellationToken cancellationToken)
        where TService : class => await ask(await RequireAsync<TService>(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);

    /// <inheritdoc cref="AskAsync" path="/exception"/>
    public async ValueTask<TService> RequireAsync<TService>(CancellationToken cancellationToken)
        where TService : class => await FindAsync<TService>(cancellationToken).ConfigureAwait(false)
        ?? throw new FailureException(Failure.Of(FailureReason.NotConnected));

    public void Join(JoinedSilo silo)
    {
        Rules.Follow(silo.Rules);
        Counts.Leader = silo.Rules;
        _silo = silo;
        _problem = null;
        _attempt.TrySetResult();
    }

    /// <summary>Continues alone.</summary>
    /// <param name="rejoins">Whether another silo follows.</param>
    public void Leave(bool rejoins)
    {
        if (rejoins)
        {
            _attempt = NewAttempt();
        }

        _silo = null;
        Counts.Leader = null;
        Rules.StopFollowing();
    }

    /// <summary>Notes a failed attempt to join. Only another cause is logged again.</summary>
    public void Report(ReplicaProblem problem)
    {
        var isNew = problem.Cause != _problem?.Cause;
        _problem = problem;
        _attempt.TrySetResult();
        if (isNew)
        {
            LogAlone(_log, $"{problem.Health} {problem.Detail}".TrimEnd());
        }
    }

    /// <summary>Replaces the metrics. Those of a silo end with it, and listeners cannot tell two of one name apart.</summary>
    [MemberNotNull(nameof(Instruments), nameof(_alone))]
    public void RenewInstruments()
    {
        Instruments?.Dispose();
        Instruments = new((object?)Application.GetService<IMeterFactory>() ?? this);
        var clock = new MonotonicClock(Time);
        var buckets = new FallbackBuckets(new AbsentBuckets(FailureReason.NotConnected, clock), Rules, Time) { Shared = Counts };
        _alone = new(Rules, buckets, clock, Instruments, Options.Unmatched, sentence => LogUnmatched(_log, sentence));
    }

    /// <summary>Tells that the host has begun to stop. No silo joins afterwards.</summary>
    public void BeginStop() => _stopping.Cancel();

    /// <summary>Stops the silo. It never throws.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _stopped.CancelAsync().ConfigureAwait(false);
        Task keeping;
        lock (_gate)
        {
            keeping = _keeping ??= Task.CompletedTask;
        }

        await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _attempt.TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        Rules.Close();
        Counts.Dispose();
        Instruments.Dispose();
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static TaskCompletionSource NewAttempt() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task KeepAsync()
    {
        try
        {
            if (Application.GetRequiredService<ReplicaSetup>().Redis is not { } redis)
            {
                Report(ReplicaProblem.NoAddress);
                return;
            }

            var options = Application.GetRequiredService<IOptions<ThrottleRedisOptions>>().Value;
            var ids = ReplicaIds.Of(options, Application.GetService<IHostEnvironment>());
            await new SiloKeeper(this, redis, options, ids, _log).RunAsync(_stopping.Token, _stopped.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            // A trimmed program may lack an assembly, for example.
            Report(ReplicaProblem.OfJoin(e.GetBaseException().Message));
        }
        finally
        {
            _attempt.TrySetResult();
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Problem}")]
    private static partial void LogAlone(ILogger log, string problem);

    [LoggerMessage(2, LogLevel.Warning, "{Sentence}")]
    private static partial void LogUnmatched(ILogger log, string sentence);
}
