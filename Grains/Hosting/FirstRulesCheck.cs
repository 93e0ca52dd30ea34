using Microsoft.Extensions.Logging;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Hosting;

/// <summary>Warns when <see cref="BucketGrainOptions.FirstRules"/> were edited after the cluster began, because such an edit has no effect.</summary>
internal sealed partial class FirstRulesCheck(SiloContext context, ILogger<FirstRulesCheck> log)
{
    // A missing warning is no reason to fail the start.
    public async Task RunAsync(CancellationToken cancellationToken) =>
        await CheckAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        var (given, current) = (context.Options.FirstRules.Rules.Select(rule => RuleWire.From(rule).ToRule()).ToArray(), context.Rules.Current);
        if (!context.Options.WarnsOfIgnoredRules || given.Length == 0 || given.SequenceEqual(current.Rules))
        {
            return;
        }

        var first = await context.Grains.GetRuleGrain().FindVersionAsync(1, cancellationToken).ConfigureAwait(false);
        if (first is null || !given.SequenceEqual(first.Rules.Select(rule => rule.ToRule())))
        {
            LogIgnored(log, current.Version);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "FirstRules are ignored, because the cluster has stored other rules (version {Version}). Put them in force with IRules.ReplaceAsync")]
    private static partial void LogIgnored(ILogger log, long version);
}
