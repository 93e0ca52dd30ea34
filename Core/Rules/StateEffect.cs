namespace Throttle.Core.Rules;

/// <summary>One effect that a change has on the state of a rule's keys.</summary>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Code">The kind of effect, for programs.</param>
/// <param name="Warning">Whether state is lost, or is out of the reach of its keys afterwards.</param>
/// <param name="Message">The effect, for people.</param>
internal sealed record StateEffect(string Rule, string Code, bool Warning, string Message);
