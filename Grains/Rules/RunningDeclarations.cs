using Throttle.Core.Rules;

namespace Throttle.Grains.Rules;

/// <summary>Merges the declarations of the silos that run. Where they differ, the one that the cluster first saw most recently wins.</summary>
internal sealed class RunningDeclarations
{
    /// <summary>The number of ended declarations that the cluster remembers.</summary>
    public const int MostEnded = 100;

    /// <param name="seen">The ids that the cluster has seen, in the order of their first sight.</param>
    /// <param name="running">The declaration of each silo, the oldest silo first; at least one.</param>
    public RunningDeclarations(IReadOnlyList<string> seen, IReadOnlyList<Declaration> running)
    {
        var byId = running.DistinctBy(one => one.Id).ToDictionary(one => one.Id, StringComparer.Ordinal);
        var all = seen.Union(running.Select(one => one.Id), StringComparer.Ordinal).ToList();
        var forgotten = all.Where(id => !byId.ContainsKey(id)).SkipLast(MostEnded);
        Seen = [.. all.Except(forgotten, StringComparer.Ordinal)];
        HasNew = all.Count > seen.Count;

        var newestFirst = Seen.Where(byId.ContainsKey).Reverse().Select(id => byId[id]).ToList();
        Winner = newestFirst[0];
        Merged = Declaration.Of(newestFirst.Select(one => one.Rules).Aggregate(Complete));
    }

    /// <summary>The ids to remember, in the order of their first sight.</summary>
    public string[] Seen { get; }

    /// <summary>Whether the cluster sees one of the declarations for the first time.</summary>
    public bool HasNew { get; }

    public Declaration Winner { get; }

    /// <summary>The rules of the winner, followed by those that only others declare.</summary>
    public Declaration Merged { get; }

    /// <summary>Appends the rules that a list lacks. A rule is left out if it was renamed there, or if it does not go with the others.</summary>
    public static IReadOnlyList<Rule> Complete(IReadOnlyList<Rule> rules, IReadOnlyList<Rule> others)
    {
        var taken = rules.SelectMany(NamesOf).ToHashSet(StringComparer.Ordinal);
        var missing = others.Where(rule => !NamesOf(rule).Any(taken.Contains)).ToList();
        if (missing.Count == 0 || IsValid([.. rules, .. missing]))
        {
            return [.. rules, .. missing];
        }

        // A rule may name one that comes later.
        List<Rule> valid = [.. rules];
        while (missing.Find(rule => IsValid([.. valid, rule])) is { } next)
        {
            valid.Add(next);
            missing.Remove(next);
        }

        return valid;
    }

    private static string[] NamesOf(Rule rule) => [rule.Id, rule.BucketsId];

    private static bool IsValid(Rule[] rules) => RuleValidator.Validate(rules).Count == 0;
}
