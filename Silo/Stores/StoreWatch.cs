using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Client;
using Throttle.Grains;

namespace Throttle.Silo.Stores;

/// <summary>Drives the <see cref="StoreCircuit"/>, logs outages, gives signs of life, and has members and rules checked for lost writes.</summary>
internal sealed partial class StoreWatch(
    StoreCircuit circuit,
    IMembershipTable table,
    ILocalSiloDetails self,
    SiloContext context,
    IOptions<MembershipTiming> timing,
    ILogger<StoreWatch> log) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private const int TicksBetweenWarnings = 120;
    private const int SecondsBetweenChecks = 30;
    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private long _ticks;
    private long _warnAtTick;
    private bool _hasWarned;
    private long _seconds;
    private int? _checkedVersion;

    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(StoreWatch), ServiceLifecycleStage.ApplicationServices, StartAsync, _ => _loops.CancelAsync());

    public void Dispose() => _loops.Dispose();

    private Task StartAsync(CancellationToken cancellationToken)
    {
        _loops.Repeat("The probe of the store", () => TickInterval, Probe);
        if (table is RestoringMembershipTable)
        {
            _loops.Repeat("The check for lost writes", () => TimeSpan.FromSeconds(1), CheckAsync);
            _loops.Repeat("The heartbeat in the store", () => timing.Value.SignInterval, GiveSignAsync);
        }

        return Task.CompletedTask;
    }

    private void Probe()
    {
        _ticks++;
        circuit.Tick();
        var problem = circuit.Problem;
        if (problem is not null && _ticks >= _warnAtTick)
        {
            _warnAtTick = _ticks + TicksBetweenWarnings;
            _hasWarned = true;
            LogProblem(log, problem);
        }
        else if (problem is null && _hasWarned)
        {
            _hasWarned = false;
            LogBack(log);
        }
    }

    /// <summary>See <see cref="RollCall"/>. A sign is also a write, which an old primary refuses even while no bucket writes.</summary>
    private async Task GiveSignAsync()
    {
        var sign = new MembershipEntry { SiloAddress = self.SiloAddress, IAmAliveTime = context.RealTime.GetUtcNow().UtcDateTime };
        var writing = table.UpdateIAmAliveAsync(sign, _loops.Stopping);
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (writing.IsCompletedSuccessfully)
        {
            circuit.Heartbeats++;
        }
    }

    /// <summary>Reading the table repairs it. The rules are checked after a repair by any silo, after an outage, and now and then for a quick failover.</summary>
    private async Task CheckAsync()
    {
        var isDue = _seconds % SecondsBetweenChecks == 0;
        _seconds++;
        try
        {
            var members = await table.ReadAllAsync(_loops.Stopping).ConfigureAwait(false);
            var version = members.Version.Version;
            var isMember = members.TryGet(self.SiloAddress)?.Item1.Status == SiloStatus.Active;
            if (isMember && (isDue || version != _checkedVersion))
            {
                var writing = context.Storage.WriteBackAsync();
                await writing.WaitAsync(TimeSpan.FromSeconds(SecondsBetweenChecks), context.RealTime, _loops.Stopping).ConfigureAwait(false);
                _checkedVersion = version;
            }
        }
        catch (Exception)
        {
            _checkedVersion = null;
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Problem} Meanwhile on-error answers for persisted buckets")]
    private static partial void LogProblem(ILogger log, string problem);

    [LoggerMessage(2, LogLevel.Warning, "The store works again")]
    private static partial void LogBack(ILogger log);
}
