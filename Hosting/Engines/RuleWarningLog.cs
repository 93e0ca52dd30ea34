using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Throttle.Core.Engine;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Hosting.Engines;

/// <summary>Logs the warnings about the rules in force at the start, and the new ones after each edit.</summary>
internal sealed partial class RuleWarningLog(IServiceProvider services) : IHostedService
{
    private const int MostWarnings = 20;

    private readonly Lock _checking = new();
    private readonly ILogger? _log = services.GetService<ILoggerFactory>()?.CreateLogger("Throttle.Rules");
    private readonly ConcurrentDictionary<string, bool> _rulesWithGuids = [];
    private HashSet<RuleWarning> _known = [];
    private IRules? _rules;
    private volatile RuleSet? _set;

    /// <summary>Registers the service once.</summary>
    public static void AddTo(IServiceCollection services) => services.AddHostedService<RuleWarningLog>();

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // A silo has its rules only after it has joined the cluster.
        services.GetService<IHostApplicationLifetime>()?.ApplicationStarted.Register(Follow);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        _rules?.Changed -= Check;
        _rules?.Overrides.Changed -= CheckOverride;
        return Task.CompletedTask;
    }

    private void Follow()
    {
        try
        {
            _rules = services.GetService<IRules>() ?? EngineInUse.Find<LocalThrottle>(services)?.Rules;
            if (_rules is not null)
            {
                _rules.Changed += Check;
                _rules.Overrides.Changed += CheckOverride;
                Check(_rules.Current);
            }
        }
        catch (InvalidOperationException)
        {
            // A client that starts without its cluster gets its first rules as a change.
        }
    }

    private void Check(RuleSet set)
    {
        if (_log is null)
        {
            return;
        }

        lock (_checking)
        {
            var all = RuleWarnings.Of(set.Rules).ToList();
            var added = all.Except(_known).ToList();
            _known = [.. all];
            foreach (var warning in added.Take(MostWarnings))
            {
                LogWarning(_log, warning);
            }

            if (added.Count > MostWarnings)
            {
                LogMore(_log, added.Count - MostWarnings);
            }
        }

        CheckOverrides(set);
    }

    private void CheckOverrides(RuleSet set)
    {
        _set = set;
        var hasParameters = Enumerable.Range(0, set.Rules.Length).Any(index => set.ParametersOf(index).Length > 0);
        if (!hasParameters)
        {
            return;
        }

        foreach (var value in _rules!.Overrides.All())
        {
            CheckOverride(value.Rule, value.Key, value);
        }
    }

    /// <summary>A program that sets an override gets no answer with a warning.</summary>
    private void CheckOverride(string bucketsId, string key, KeyOverride? value)
    {
        var set = _set;
        if (value is null || set is null)
        {
            return;
        }

        var index = set.IndexOfBuckets(bucketsId);
        if (index < 0 || PathGuids.FindLowerKey(set, index, key) is null)
        {
            return;
        }

        if (_rulesWithGuids.TryAdd(bucketsId, true))
        {
            LogGuid(_log!, set.Rules[index].Id);
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "{Warning}")]
    private static partial void LogWarning(ILogger log, RuleWarning warning);

    [LoggerMessage(3, LogLevel.Warning, "The rules have {Count} more warnings; 'throttle rules validate' lists all of them")]
    private static partial void LogMore(ILogger log, int count);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "An override of the rule '{Rule}' has a GUID with capitals. Write it in lower case, as the middleware does in its keys")]
    private static partial void LogGuid(ILogger log, string rule);
}
