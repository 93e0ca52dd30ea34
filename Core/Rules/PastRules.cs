namespace Throttle.Core.Rules;

/// <summary>The rules of one version.</summary>
/// <param name="Version">The version.</param>
/// <param name="Rules">Its rules, in order.</param>
public sealed record PastRules(RuleVersion Version, IReadOnlyList<Rule> Rules);
