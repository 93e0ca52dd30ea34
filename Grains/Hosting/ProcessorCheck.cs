using Microsoft.Extensions.Logging;
using Throttle.Client.Rules;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Queues;

namespace Throttle.Grains.Hosting;

/// <summary>
/// Warns once of each rule with a URL that no processor of this silo accepts. Its queues can come here from a server, with work that is already
/// accepted. A queue without a URL may only serve callers that wait in line, so it gets no warning.
/// </summary>
internal sealed partial class ProcessorCheck(QueueContext context, ClusterRules rules, ILogger<ProcessorCheck> log)
{
    private readonly HashSet<string> _checked = new(StringComparer.Ordinal);

    public void Start()
    {
        rules.Changed += Check;
        if (rules.Ready.IsCompleted)
        {
            Check(rules.Current);
        }
    }

    public void Stop() => rules.Changed -= Check;

    private void Check(RuleSet set)
    {
        lock (_checked)
        {
            foreach (var rule in set.Rules.Where(rule => rule is { Limit: QueueSpec, Deliver.Url: not null, Mode: not RuleMode.Off } && _checked.Add(rule.Id)))
            {
                try
                {
                    if (!context.Attempt.CanProcess(rule))
                    {
                        LogMissing(log, null, WorkQueueException.NoProcessor(rule).Message);
                    }
                }
                catch (Exception e)
                {
                    // A processor is the application's code, and must not keep the rules from their other listeners.
                    LogMissing(log, e, $"The processors of rule '{rule.Id}' could not be asked.");
                }
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Queues on this silo refuse new work, and fail the work that they have: {Fault}")]
    private static partial void LogMissing(ILogger log, Exception? exception, string fault);
}
