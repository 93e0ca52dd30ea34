namespace Throttle.Core.Rules;

/// <summary>One version of the rules: when it came, who made it, and how much it changed.</summary>
/// <param name="Number">The number of the version. Later versions have larger numbers.</param>
/// <param name="At">The instant of the edit.</param>
/// <param name="Note">Who made the edit, and why.</param>
/// <param name="Added">The number of rules that the version before did not have.</param>
/// <param name="Removed">The number of rules that only the version before had.</param>
/// <param name="Changed">The number of rules that both versions have, with different contents.</param>
public sealed record RuleVersion(long Number, DateTimeOffset At, EditNote Note, int Added, int Removed, int Changed)
{
    /// <summary>Describes the version that replaces other rules.</summary>
    public static RuleVersion Of(RuleSet set, IReadOnlyList<Rule> before, DateTimeOffset at, EditNote note)
    {
        ArgumentNullException.ThrowIfNull(set);
        var diff = RuleDiff.Between(before, set.Rules);
        return new(set.Version, at, note, diff.Added.Count, diff.Removed.Count, diff.Changed.Count);
    }
}
