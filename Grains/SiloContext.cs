using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Core.Failures;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains;

/// <summary>The services and state that all grains of a silo share.</summary>
internal sealed partial class SiloContext(
    IServiceProvider services,
    ClusterRules rules,
    MonotonicClock clock,
    [FromKeyedServices(TimeProviderNames.Grains)] TimeProvider time,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider realTime,
    IOptions<BucketGrainOptions> options,
    SiloLife life,
    IClusterMembershipService membership,
    ILocalSiloDetails self,
    IGrainFactory grains,
    IGrainRuntime runtime,
    IGrainContextAccessor current,
    ILogger<SiloContext> log)
{
    public ClusterRules Rules { get; } = rules;

    public MonotonicClock Clock { get; } = clock;

    /// <summary>The time provider for grain timers.</summary>
    public TimeProvider Time { get; } = time;

    /// <summary>
    /// The time provider for time-outs, the same one that Orleans uses for calls. They are about machines, not about rules, so they do not follow
    /// the clock of the grains.
    /// </summary>
    public TimeProvider RealTime { get; } = realTime;

    public BucketGrainOptions Options { get; } = options.Value;

    /// <summary>Ends waits for storage. Waits that begin at about the same time share a timer.</summary>
    public CallDeadlines StorageDeadlines { get; } = new(Timeouts.OfStep(options.Value.StorageTimeout, realTime), realTime);

    /// <summary>Whether the store has failed for a while, although it works for other silos. Nobody waits for it then.</summary>
    public bool IsStorageAway { get; set; }

    /// <summary>Cancelled when the silo begins to stop.</summary>
    public CancellationToken Draining { get; } = life.Draining;

    /// <summary>Lets a call wait for the first rules. A call that outlasted the silo's drain would keep its grain from ending.</summary>
    /// <exception cref="SiloUnavailableException">The silo stops. The caller asks again.</exception>
    /// <returns>Whether the rules came within <see cref="BucketGrainOptions.StorageTimeout"/>.</returns>
    public async Task<bool> WaitForRulesAsync(CancellationToken cancellationToken)
    {
        using var patience = StorageDeadlines.Next(CancellationToken.None);
        try
        {
            await Rules.Ready.WaitAsync(Draining).WaitAsync(cancellationToken).ConfigureAwait(false);
            return !patience.Token.IsCancellationRequested;
        }
        catch (OperationCanceledException) when (Draining.IsCancellationRequested)
        {
            throw new SiloUnavailableException(CallFailures.NotTheOwner);
        }
    }

    /// <summary>Runs loops that end when the silo begins to stop.</summary>
    public BackgroundLoops Loops { get; } = new(realTime, log, life.Draining);

    /// <summary>Whether the cluster has another silo that could take over a bucket.</summary>
    public bool HasOtherSilos => membership.CurrentSnapshot.Members.Values.Any(
        member => member.Status == SiloStatus.Active && !member.SiloAddress.Equals(self.SiloAddress));

    /// <inheritdoc cref="GrainStorage.IsInMemory"/>
    public bool IsStorageInMemory { get; } = GrainStorage.IsInMemory(services);

    /// <summary>Whether the storage is in memory, and no host has ended yet. It then holds no records of an earlier host.</summary>
    public bool IsStorageAsNewAsHosts =>
        IsStorageInMemory && !membership.CurrentSnapshot.Members.Values.Any(member => member.Status.IsTerminating());

    /// <summary>This silo, as a <see cref="BucketReply.Owner"/>.</summary>
    public int Owner { get; } = self.SiloAddress.GetConsistentHashCode();

    public IGrainFactory Grains { get; } = grains;

    public IGrainRuntime Runtime { get; } = runtime;

    /// <summary>
    /// Returns the context of the grain that is being created. A constructor parameter would cost each grain 168 bytes, because the
    /// activation's service scope would then keep a reference to the context.
    /// </summary>
    public IGrainContextAccessor Current { get; } = current;

    public ILogger Log { get; } = new BucketLog(log, TimeProvider.System);

    /// <summary>Logs each failure in full. Callers receive only its reason and its id.</summary>
    public FailureLog Failures { get; } = new((failure, whose, thrown) => LogFailed(new BucketLog(log, TimeProvider.System), thrown, whose, failure.Id), TimeProvider.System);

    public MeasuredStorage Storage { get; } = new(SafeKeyStorage.Around(GrainStorage.Of(services)), new(clock, realTime), realTime);

    [LoggerMessage(41, LogLevel.Warning, "{Whose} could not be prepared or stored (failure {Id})")]
    private static partial void LogFailed(ILogger log, Exception reason, string whose, string? id);
}
