using Microsoft.Extensions.Logging;
using Throttle.Grains;

namespace Throttle.Silo.Stores;

/// <summary>Warns of risky settings of the store, in the log and in the health. They can change at any time, so it looks again and again.</summary>
internal sealed partial class StoreRisks(SharedStore store, ILogger<StoreRisks> log) : ILifecycleParticipant<ISiloLifecycle>, IHealthWarning, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stopping = new();
    private volatile string? _warning;

    public string? Warning => _warning;

    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(StoreRisks), ServiceLifecycleStage.ApplicationServices, StartAsync, _ => _stopping.CancelAsync());

    public void Dispose() => _stopping.Dispose();

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        await LookAsync().ConfigureAwait(false);
        RepeatAsync(_stopping.Token).Ignore();
    }

    private async Task RepeatAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(Interval, TimeProvider.System, stopping).ConfigureAwait(false);
            await LookAsync().ConfigureAwait(false);
        }
    }

    private async Task LookAsync()
    {
        try
        {
            var found = await store.FindRiskAsync().ConfigureAwait(false);
            if (found is not null && found != _warning)
            {
                LogRisk(log, found);
            }

            _warning = found;
        }
        catch (IOException)
        {
            // An outage of the store is reported elsewhere.
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Risk}")]
    private static partial void LogRisk(ILogger log, string risk);
}
