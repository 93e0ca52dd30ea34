using Throttle.Core;
using Throttle.Core.Failures;

namespace Throttle.Grains.Interfaces.Surrogates;

/// <summary>The answer of one rule within a <see cref="DecisionSurrogate"/>.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RuleDecisionWire")]
internal sealed record RuleDecisionWire(
    [property: Id(0)] RuleWire Rule,
    [property: Id(1)] OverrideWire? Override,
    [property: Id(2)] string Key,
    [property: Id(3)] BucketReply Reply,
    [property: Id(4)] string? PaidBy = null,
    [property: Id(5)] bool IsLocal = false)
{
    public static RuleDecisionWire From(RuleDecision answer) => new(
        RuleWire.From(answer.Rule),
        answer.Rule.Override is { } given ? OverrideWire.From(given) : null,
        answer.Key,
        answer.Error is { } error ? BucketReply.Failed(error, 0) : new(answer.Limiter, 0),
        answer.PaidBy,
        answer.IsLocal);

    public RuleDecision ToDecision()
    {
        var rule = Rule.ToRule() with { Override = Override?.ToOverride() };
        return Reply.Error is { } error
            ? new(rule, Key, Failure.Parse(error))
            : new(rule, Key, Reply.ToAnswer().Value with { IsLocal = IsLocal }) { PaidBy = PaidBy };
    }
}
