using Microsoft.Extensions.Logging;
using Throttle.Grains;

namespace Throttle.Silo.Stores;

/// <summary>Drives the <see cref="StoreCircuit"/>, logs outages, gives signs of life, and has members and rules checked for lost writes.</summary>
internal sealed partial class StoreWatch(StoreCircuit circuit, IMembershipTable table, ILocalSiloDetails self, SiloContext context, ILogger<StoreWatch> log)
    : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private const int TicksBetweenWarnings = 120;
    private const int SecondsBetweenChecks = 30;
    private readonly CancellationTokenSource _stopping = new();

    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(StoreWatch), ServiceLifecycleStage.ApplicationServices, StartAsync, _ => _stopping.CancelAsync());

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private Task StartAsync(CancellationToken cancellationToken)
    {
        ProbeAsync(_stopping.Token).Ignore();
        if (table is RestoringMembershipTable)
        {
            CheckAsync(_stopping.Token).Ignore();
            GiveSignsAsync(_stopping.Token).Ignore();
        }

        return Task.CompletedTask;
    }

    private async Task ProbeAsync(CancellationToken stopping)
    {
        var (warnAt, hasWarned) = (0L, false);
        for (var tick = 0L; ; tick++)
        {
            await Task.Delay(TickInterval, TimeProvider.System, stopping).ConfigureAwait(false);
            circuit.Tick();
            var problem = circuit.Problem;
            if (problem is not null && tick >= warnAt)
            {
                (warnAt, hasWarned) = (tick + TicksBetweenWarnings, true);
                LogProblem(log, problem);
            }
            else if (problem is null && hasWarned)
            {
                hasWarned = false;
                LogBack(log);
            }
        }
    }

    /// <summary>See <see cref="RollCall"/>. A sign is also a write, which an old primary refuses even while no bucket writes.</summary>
    private async Task GiveSignsAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(RollCall.SignInterval, TimeProvider.System, stopping).ConfigureAwait(false);
            var sign = new MembershipEntry { SiloAddress = self.SiloAddress, IAmAliveTime = TimeProvider.System.GetUtcNow().UtcDateTime };
            await table.UpdateIAmAliveAsync(sign, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Reading the table repairs it. The rules are checked after a repair by any silo, after an outage, and now and then for a quick failover.</summary>
    private async Task CheckAsync(CancellationToken stopping)
    {
        var checkedVersion = -1;
        for (var second = 0L; ; second++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System, stopping).ConfigureAwait(false);
            try
            {
                var members = await table.ReadAllAsync(stopping).ConfigureAwait(false);
                var (version, isMember) = (members.Version.Version, members.TryGet(self.SiloAddress)?.Item1.Status == SiloStatus.Active);
                if (isMember && (version != checkedVersion || second % SecondsBetweenChecks == 0))
                {
                    await context.Storage.WriteBackAsync().WaitAsync(TimeSpan.FromSeconds(SecondsBetweenChecks), TimeProvider.System, stopping).ConfigureAwait(false);
                    checkedVersion = version;
                }
            }
            catch (Exception)
            {
                checkedVersion = -1;
            }
        }
    }

    [LoggerMessage(1, LogLevel.Error, "{Problem} Meanwhile on-error answers for persisted buckets")]
    private static partial void LogProblem(ILogger log, string problem);

    [LoggerMessage(2, LogLevel.Warning, "The store works again")]
    private static partial void LogBack(ILogger log);
}
