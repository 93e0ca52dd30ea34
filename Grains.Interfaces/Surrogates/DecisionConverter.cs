using Throttle.Core;

namespace Throttle.Grains.Interfaces.Surrogates;

/// <summary>Lets a <see cref="Decision"/> leave a grain, although Core does not know Orleans.</summary>
[RegisterConverter]
internal sealed class DecisionConverter : IConverter<Decision, DecisionSurrogate>
{
    public DecisionSurrogate ConvertToSurrogate(in Decision value)
    {
        var (rules, decisive) = (value.Rules.ToArray(), value.Rule);
        return new(
            Array.ConvertAll(rules, RuleDecisionWire.From),
            Array.FindIndex(rules, answer => ReferenceEquals(answer.Rule, decisive)),
            value.IsAllowed,
            value.Delay.Ticks,
            value.At.UtcTicks,
            value.Request is { } request ? RequestNoteWire.From(request) : null,
            value.Hold,
            value.IsRepeated,
            value.IsReturned);
    }

    public Decision ConvertFromSurrogate(in DecisionSurrogate surrogate) => new Decision(
        Array.ConvertAll(surrogate.Rules, rule => rule.ToDecision()),
        surrogate.Decisive,
        surrogate.IsAllowed,
        surrogate.DelayTicks,
        surrogate.AtTicks,
        surrogate.Request?.ToNote()).WithAnswerOfId(surrogate.Hold, surrogate.IsRepeated, surrogate.IsReturned);
}
