using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Requests;

/// <summary>Finds the queues that all requests of a source join. If those cannot wait, such a queue is meant for work.</summary>
internal static class OpenQueues
{
    /// <summary>Returns a sentence for each. A queue with <c>deliver</c> already has a warning of its own.</summary>
    public static IEnumerable<string> WarningsOf(RuleSet rules, AttributeSource source) =>
        from rule in rules.Rules
        where rule is { Limit: QueueSpec, Mode: not RuleMode.Off, Deliver: null, OnlyByName: false, Match.Count: 0, InsteadOf.Count: 0 }
        where RuleNames.RequiredBy(rule).All(source.Names.Contains)
        select $"The queue '{rule.Id}' also limits ordinary requests, and refuses them while anything waits in it; "
            + "make it only-by-name, or give it a match";
}
