using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Stores;

/// <summary>Warns of risky settings of the store, in the log and in the health. They can change at any time, so it looks again and again.</summary>
internal sealed partial class StoreRisks(IRecords store, SiloContext context, ILogger<StoreRisks> log)
    : IHealthWarning, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private volatile string? _warning;

    public string? Warning => _warning;

    public Task StopAsync() => _loops.CancelAsync();

    public void Dispose() => _loops.Dispose();

    public async Task StartAsync()
    {
        await LookAsync().ConfigureAwait(false);
        _loops.Repeat("The check of the store's settings", () => Interval, LookAsync);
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
