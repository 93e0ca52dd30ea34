using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Client.Usage;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>A throttle whose buckets are in a cluster. Rules are matched in this process, and each bucket is asked at its owner.</summary>
internal sealed partial class ClusterThrottle : DelegatingThrottle, IClockedThrottle, ILeaseAnswers, IFailsWithoutRule, IDisposable
{
    private readonly ThrottleInstruments _instruments;
    private readonly FallbackBuckets _fallback;
    private readonly ThrottleEngine _engine;
    private readonly ClusterCircuit _circuit;
    private readonly IStorageProbe? _storage;
    private readonly ICallProbe? _calls;
    private readonly Task _ready;

    public ClusterThrottle(
        ClusterRules rules,
        IOptions<ThrottleClientOptions> options,
        [FromKeyedServices(TimeProviderNames.Grains)] TimeProvider time,
        GrainCalls calls,
        OwnerCircuits circuits,
        Dispatcher dispatcher,
        Prefetcher prefetcher,
        IServiceProvider services,
        ILogger<ClusterThrottle> log,
        UsageReporter? usage = null)
    {
        (Time, _storage) = (time, services.GetService<IStorageProbe>());
        _calls = services.GetService<ICallProbe>();
        var clock = new MonotonicClock(time);
        var turns = new SearchTurns(services.GetRequiredService<IGrainFactory>(), calls.Time);
        var format = services.GetRequiredService<ClusterFormat>();
        var owned = services.GetService<IOwnedBuckets>();
        var buckets = Buckets = new ClusterBuckets(dispatcher, calls, prefetcher, turns, owned, clock, format);
        prefetcher.Use(buckets);

        // A silo counts queued work in the same object, so that it is reported, too.
        _instruments = services.GetService<ThrottleInstruments>() ?? new(scope: this);
        usage?.Report(_instruments.Usage);
        _fallback = new(buckets, rules, time) { Shared = services.GetService<ReplicaState>()?.Counts };
        _engine = new(rules, _fallback, clock, _instruments, options.Value.Unmatched, sentence => LogUnmatched(log, sentence));
        (_circuit, _ready) = (services.GetRequiredService<ClusterCircuit>(), rules.Ready);
        OnError = options.Value.OnError;
        Starting = new(_engine, _ready, options.Value, calls.Time);
        _instruments.Meter.CreateObservableGauge(
            "throttle.waiters", () => buckets.WaiterCount, "{caller}", "Callers that wait for their turn.");
        _instruments.Meter.CreateObservableGauge(
            "throttle.silos.unreachable", () => circuits.OpenCount, "{silo}", "Silos that do not answer, so that calls to their buckets fail at once.");
    }

    public ClusterBuckets Buckets { get; }

    public TimeProvider Time { get; }

    /// <summary>The counts of this process.</summary>
    public UsageMeter Usage => _instruments.Usage;

    /// <summary>Answers until the rules are known.</summary>
    public StartingThrottle Starting { get; }

    public OnError OnError { get; }

    protected override IThrottle Inner => _ready.IsCompleted ? _engine : Starting;

    public override ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        _ready.IsCompleted ? _engine.AskAsync(request, waitUntilDue: true, cancellationToken) : Starting.AcquireAsync(request, cancellationToken);

    public override ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        _ready.IsCompleted ? _engine.AskAsync(request, waitUntilDue: false, cancellationToken) : Starting.ReserveAsync(request, cancellationToken);

    public override bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision)
    {
        decision = null;
        return _ready.IsCompleted && _engine.TryReserve(request, out decision);
    }

    public ValueTask<Answer<bool>> TryEndLeaseAsync(string lease, CancellationToken cancellationToken) =>
        Starting.TryEndLeaseAsync(lease, cancellationToken);

    public ValueTask<Answer<DateTimeOffset?>> TryRenewLeaseAsync(string lease, CancellationToken cancellationToken) =>
        Starting.TryRenewLeaseAsync(lease, cancellationToken);

    public override async ValueTask<Failure?> CheckHealthAsync(CancellationToken cancellationToken = default)
    {
        if (_calls is not null && await _calls.CheckAsync(cancellationToken).ConfigureAwait(false) is { } rejection)
        {
            return rejection;
        }

        if (!_ready.IsCompleted || !await _circuit.IsAnsweringAsync(cancellationToken).ConfigureAwait(false))
        {
            return StartingThrottle.NotConnected;
        }

        return _storage is null ? null : await _storage.CheckAsync(cancellationToken).ConfigureAwait(false);
    }

    public void Dispose()
    {
        _fallback.Dispose();
        _instruments.Dispose();
    }

    [LoggerMessage(2, LogLevel.Warning, "{Sentence}")]
    private static partial void LogUnmatched(ILogger log, string sentence);
}
