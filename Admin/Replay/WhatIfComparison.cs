using Throttle.Core.Rules;
using Throttle.Server.Http;

namespace Throttle.Server.Replay;

/// <summary>Compares two replays of the same traffic.</summary>
internal static class WhatIfComparison
{
    private const int MostKeys = 20;

    /// <summary>Returns the report.</summary>
    /// <param name="lines">The recording.</param>
    /// <param name="before">The replay under the rules in force.</param>
    /// <param name="after">The replay under the edited rules.</param>
    public static Bodies.WhatIfReport Of(ReplayLines lines, ReplayTotals before, ReplayTotals after)
    {
        var (old, edited) = (RulesOf(before), RulesOf(after));
        var keys = KeysOf(before, after);
        return new(
            [.. after.Warnings.Union(before.Warnings, StringComparer.Ordinal)],
            lines.LineCount,
            lines.Unreadable.Count,
            lines.FirstUnread is { } first ? $"Line {first.Number}: {first.Fault}." : null,
            Seconds.Of(new DateTimeOffset(lines.Sorted.First, TimeSpan.Zero)),
            Seconds.Of(new DateTimeOffset(lines.Sorted.Last, TimeSpan.Zero)),
            new(before.Allowed, before.Refused),
            new(after.Allowed, after.Refused),
            [.. old.Keys.Union(edited.Keys, StringComparer.Ordinal).Select(id => new Bodies.WhatIfRule(id, old.GetValueOrDefault(id), edited.GetValueOrDefault(id)))],
            [.. keys.Where(key => key.After < key.Before).OrderBy(key => key.After - key.Before).ThenBy(key => key.Key, StringComparer.Ordinal).Take(MostKeys)],
            [.. keys.Where(key => key.After > key.Before).OrderByDescending(key => key.After - key.Before).ThenBy(key => key.Key, StringComparer.Ordinal).Take(MostKeys)]);
    }

    /// <summary>Adds up the parts of a rule that is enforced for a share of its keys.</summary>
    private static Dictionary<string, Bodies.WhatIfCounts> RulesOf(ReplayTotals totals) => totals.Rules.GroupBy(rule => rule.Rule.Id, StringComparer.Ordinal)
        .ToDictionary(parts => parts.Key, parts => new Bodies.WhatIfCounts(parts.Sum(part => part.Allowed), parts.Sum(part => part.Refused)), StringComparer.Ordinal);

    /// <summary>Returns the keys that enforced rules refuse, each once.</summary>
    private static List<Bodies.WhatIfKey> KeysOf(ReplayTotals before, ReplayTotals after)
    {
        var (old, edited) = (Refusals(before), Refusals(after));
        return [.. old.Keys.Union(edited.Keys).Select(key => new Bodies.WhatIfKey(key.Rule, key.Key, old.GetValueOrDefault(key), edited.GetValueOrDefault(key)))];
    }

    private static Dictionary<(string Rule, string Key), long> Refusals(ReplayTotals totals) => totals.Rules
        .Where(rule => rule.Rule.Mode == RuleMode.Enforce)
        .SelectMany(rule => rule.RefusedKeys.Select(key => ((rule.Rule.Id, key.Key), key.Value)))
        .ToDictionary(pair => pair.Item1, pair => pair.Value);
}
