using Throttle.Core.Engine;
using Throttle.Core.Limiters;

namespace Throttle.Client.Rules;

/// <summary>Warns while this process applies older rules than its cluster, because it cannot read the latest ones.</summary>
internal sealed class RulesHealth(ClusterRules rules) : IHealthWarning
{
    public string? Warning => rules.Unreadable switch
    {
        null => null,
        { } fault when FixedWindowSpec.IsZoneFault(fault.Message) =>
            $"The latest rules are not in force here, because this machine does not know a time zone; {FixedWindowSpec.ZoneAdvice()}.",
        _ => "The latest rules are not in force here, because this process cannot read them; see the log.",
    };
}
