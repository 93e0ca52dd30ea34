using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>Reads the answers of a server.</summary>
internal static class AnswerMessages
{
    /// <summary>Reads a decision.</summary>
    public static Decision Read(in ThrottleRequest request, Wire.Decision message)
    {
        var rules = message.Rules.Count > 0 ? message.Rules.Select(RuleMessages.Read).ToArray()
            : message.Rule is { } only ? [RuleMessages.Read(only)]
            : [];
        var decisive = message.Rule is { } rule ? Array.FindIndex(rules, answer => string.Equals(answer.Rule.Id, rule.Rule, StringComparison.Ordinal)) : -1;
        var decision = Decision.Of(request, rules, decisive, message.Allowed, MessageTime.Read(message.Delay), MessageTime.Read(message.At));
        if (request.Id is not null || message.Repeated)
        {
            decision.WithAnswerOfId(message.Hold.Length > 0 ? message.Hold : null, message.Repeated, calls: message.Calls);
        }

        if (decision.Delay > TimeSpan.Zero)
        {
            decision.WithAsked(request);
        }

        return decision.WithRetryHint(MessageTime.Read(message.RetryHint));
    }

    /// <summary>Returns the exception that the fault of a request causes.</summary>
    public static ArgumentException FaultOf(Wire.Error error) =>
        error.UnknownRule.Length > 0 ? new UnknownRuleException(error.Message, error.UnknownRule)
        : new ArgumentException(error.Message, error.Parameter.Length == 0 ? "request" : error.Parameter);

    /// <summary>Returns the exception that the faults of several requests cause.</summary>
    public static ArgumentException FaultsOf(IReadOnlyCollection<Wire.Error> errors) =>
        new InvalidRequestsException([.. errors.Select(error => new RequestFault(error.Index, FaultOf(error)))]);
}
