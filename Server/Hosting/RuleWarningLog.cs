using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core.Rules;

namespace Throttle.Server.Hosting;

/// <summary>Logs the mistaken names of the rules in force, at the start and after each edit.</summary>
internal sealed partial class RuleWarningLog(IRules rules, IHostApplicationLifetime lifetime, ILogger<RuleWarningLog> log) : IHostedService
{
    private const int MostWarnings = 20;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // A silo has its rules only after it has joined the cluster.
        lifetime.ApplicationStarted.Register(() =>
        {
            rules.Changed += Check;
            Check(rules.Current);
        });
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        rules.Changed -= Check;
        return Task.CompletedTask;
    }

    private void Check(RuleSet set)
    {
        foreach (var warning in RuleWarnings.Of(set.Rules).Take(MostWarnings))
        {
            LogWarning(log, warning);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Warning}")]
    private static partial void LogWarning(ILogger log, string warning);
}
