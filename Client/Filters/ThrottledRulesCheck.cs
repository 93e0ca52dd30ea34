using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Client.Rules;
using Throttle.Core.Rules;

namespace Throttle.Client.Filters;

/// <summary>Warns of a <see cref="ThrottleAttribute"/> whose rule does not exist. The start goes on, because the application may add the rule later.</summary>
internal sealed partial class ThrottledRulesCheck(IOptions<GrainTypeOptions> grains, ILogger<ThrottledRulesCheck> log, IRules? rules = null)
    : ILifecycleParticipant<ISiloLifecycle>
{
    // After the application's startup tasks, and after the silo has put its configured rules in force.
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<ThrottledRulesCheck>(ServiceLifecycleStage.Last, _ =>
    {
        if (rules is not (null or ClusterRules { Ready.IsCompleted: false }))
        {
            var set = rules.Current;
            var methods = grains.Value.Classes.SelectMany(ThrottledMethod.AllOf);
            foreach (var method in methods.Where(method => set.IndexOf(method.Rule) < 0).DistinctBy(method => method.Rule))
            {
                LogUnknown(log, method.Name, new UnknownRuleException(method.Rule, set).Message);
            }
        }

        return Task.CompletedTask;
    });

    [LoggerMessage(1, LogLevel.Warning, "Calls of {Method} throw until the rule of its [Throttle] exists: {Fault}")]
    private static partial void LogUnknown(ILogger log, string method, string fault);
}
