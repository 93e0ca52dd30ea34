using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Stores;

/// <summary>Warns of risky settings of the store, in the log and in the health. They can change at any time, so it looks again and again.</summary>
internal sealed partial class StoreRisks(IRecords store, SiloContext context, ILogger<StoreRisks> log)
    : IHealthWarning, IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly BackgroundLoops _loops = new(context.RealTime, log);
    private volatile string? _warning;
    private volatile bool _wasDurableNeeded;

    public string? Warning => _warning;

    private bool MustBeDurable => context.Rules.Ready.IsCompleted && context.Rules.Current.Rules.Any(KeepsValue);

    public Task StopAsync() => _loops.CancelAsync();

    public void Dispose() => _loops.Dispose();

    public async Task StartAsync()
    {
        await LookAsync().ConfigureAwait(false);
        _loops.Repeat("The check of the store's settings", () => Interval, LookAsync);
    }

    /// <summary>Looks again, now and after each edit that adds the first balance or stored queue, or removes the last.</summary>
    public Task FollowRulesAsync()
    {
        context.Rules.Changed += _ => LookIfNeedsDifferAsync().Ignore();
        return LookIfNeedsDifferAsync();
    }

    private static bool KeepsValue(Rule rule) =>
        rule.AllLimits.Any(limit => limit is CreditsSpec) || (rule is { Limit: QueueSpec } && rule.IsPersisted());

    private Task LookIfNeedsDifferAsync() => MustBeDurable == _wasDurableNeeded ? Task.CompletedTask : LookAsync();

    private async Task LookAsync()
    {
        _wasDurableNeeded = MustBeDurable;
        try
        {
            var found = await store.FindRiskAsync(_wasDurableNeeded).ConfigureAwait(false);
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
