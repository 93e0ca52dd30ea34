namespace Throttle.Core.Rules;

/// <summary>Explains whether one rule matches a request.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Matches">Whether it matches.</param>
/// <param name="Reason">
/// The first reason why it does not match, such as <c>path '/x' does not match /api/**</c>, or the values that match.
/// </param>
/// <param name="Key">The key of the bucket; null when the rule does not match.</param>
public sealed record RuleExplanation(Rule Rule, bool Matches, string Reason, string? Key);
