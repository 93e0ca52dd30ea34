namespace Throttle.Core.Rules;

/// <summary>Finds a queue for work that ordinary requests join too, so that a backlog gets them refused.</summary>
internal static class WorkQueueRules
{
    /// <summary>Returns the warning about a valid rule, if it has one.</summary>
    public static IEnumerable<string> Warnings(Rule rule)
    {
        // Only this field tells a queue for work from one that paces requests, which may well match all of them.
        var deliversWork = rule is { Deliver: not null, Mode: not RuleMode.Off };
        var choosesRequests = rule.OnlyByName || rule.Match.Count > 0 || rule.InsteadOf.Count > 0;
        if (deliversWork && !choosesRequests)
        {
            yield return "it delivers work, and it also limits ordinary requests, which are refused while work waits; "
                + "add only-by-name: true, or a match for the requests that share its line.";
        }
    }
}
