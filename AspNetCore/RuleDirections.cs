using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Limiters;

namespace Throttle.AspNetCore;

/// <summary>Warns once for each rule that counts both incoming requests and outgoing calls. Safe for concurrent use.</summary>
/// <remarks>
/// It watches decisions, because only a request shows its attributes, and the rules may be on a server. The service exists only in an
/// application with a throttled <c>HttpClient</c>.
/// </remarks>
internal sealed partial class RuleDirections(ILogger<RuleDirections> log)
{
    private readonly ConcurrentDictionary<string, Uses> _uses = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();

    [Flags]
    private enum Uses
    {
        None = 0,
        Incoming = 1,
        Outgoing = 2,

        /// <summary>A side has reached the rule by its conditions. If both sides name a rule, they share it on purpose.</summary>
        Matched = 4,
        Mixed = Incoming | Outgoing | Matched,
    }

    /// <param name="named">The rule that the request has named; null if it has asked all that match.</param>
    /// <param name="decision">The answer, which may be a refusal.</param>
    public void NoteIncoming(string? named, Decision decision) => Note(Uses.Incoming, named, decision);

    /// <inheritdoc cref="NoteIncoming"/>
    public void NoteOutgoing(string? named, Decision decision) => Note(Uses.Outgoing, named, decision);

    private static bool IsOverflowOfAnother(IReadOnlyList<RuleDecision> answers, string ruleId)
    {
        for (var i = 0; i < answers.Count; i++)
        {
            if (answers[i].Rule.Overflow == ruleId)
            {
                return true;
            }
        }

        return false;
    }

    private void Note(Uses direction, string? named, Decision decision)
    {
        var use = named is null ? direction | Uses.Matched : direction;
        var answers = decision.Rules;
        for (var i = 0; i < answers.Count; i++)
        {
            // In an outage, a stand-in answers for the rules of both directions.
            var rule = answers[i].Rule;
            var isCounted = answers[i].Error is null && rule.Limit is not UnlimitedSpec;
            if (isCounted && !IsKnown(rule.Id, use) && !IsOverflowOfAnother(answers, rule.Id))
            {
                Add(rule.Id, use);
            }
        }
    }

    private bool IsKnown(string ruleId, Uses use) => _uses.TryGetValue(ruleId, out var known) && (known & use) == use;

    private void Add(string ruleId, Uses use)
    {
        Uses before;
        lock (_gate)
        {
            before = _uses.GetValueOrDefault(ruleId);
            _uses[ruleId] = before | use;
        }

        if (before != Uses.Mixed && (before | use) == Uses.Mixed)
        {
            LogMixed(log, ruleId);
        }
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "The rule '{RuleId}' counts both incoming requests and outgoing calls, so each spends the other's limit; "
            + "give the HttpClient a rule of its own with only-by-name, and name that rule in options.Ask")]
    private static partial void LogMixed(ILogger log, string ruleId);
}
