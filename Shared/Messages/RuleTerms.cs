using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Remote.Messages;

/// <summary>
/// The part of a rule that a caller learns with an answer: key, cost, mode, limit and on-error. The conditions of the rule, and the limits of other
/// callers, stay with the server.
/// </summary>
internal static class RuleTerms
{
    private const int MaxKnown = 10_000;

    // It follows all other parts. Clients up to release 0.4.0 ignore it, and read on-error as allow.
    private const string CountsLocally = "local";

    private static readonly ConditionalWeakTable<Rule, string> Written = new();
    private static readonly ConcurrentDictionary<(string Id, string Terms), Rule> Known = new();

    /// <summary>Returns the terms as a text.</summary>
    public static string Write(Rule rule) => Written.GetValue(rule, static rule =>
    {
        var shown = rule with
        {
            Match = [],
            OnlyByName = false,
            InsteadOf = [],
            Plans = null,
            Deliver = null,
            Overflow = null,
            Prefetch = rule.Overflow is null ? rule.Prefetch : Prefetch.Off,
            Limit = rule.Limit is FairShareSpec shares ? shares with { Weights = [] } : rule.Limit,
        };

        if (shown.OnError == OnError.Local)
        {
            return WriteLocal(shown, rule.Override?.Key);
        }

        // Clients of release 0.1.0 read the first three parts. The whole rule follows if it has newer fields.
        var plain = RuleFields.PackWithoutExtensions(shown);
        var whole = plain.FirstExtension is null ? [] : PartsOf(RuleFields.Pack(shown));
        return new JsonArray([.. PartsOf((plain.Numbers, plain.Texts)), rule.Override?.Key, .. whole]).ToJsonString();
    });

    /// <summary>Returns a rule with its conditions and plans, for a caller that may read rules.</summary>
    public static string WriteWhole(Rule rule)
    {
        // Clients of release 0.2.0 cannot read the field. A condition that no request meets has the same effect.
        var match = rule.OnlyByName ? [Condition.Present("only-by-name")] : rule.Match;
        var shown = rule with { Deliver = null, OnlyByName = false, Overflow = null, Match = match };
        return shown.OnError == OnError.Local
            ? WriteLocal(shown, overrideKey: null)
            : new JsonArray([.. PartsOf(RuleFields.Pack(shown)), null]).ToJsonString();
    }

    /// <summary>Reads what <see cref="Write"/> wrote. Equal terms are one rule.</summary>
    /// <exception cref="FormatException">The terms are those of another version.</exception>
    public static Rule Read(string id, string terms)
    {
        if (Known.TryGetValue((id, terms), out var known))
        {
            return known;
        }

        if (Known.Count >= MaxKnown)
        {
            Known.Clear();
        }

        return Known[(id, terms)] = Parse(id, terms);
    }

    /// <summary>The same as <see cref="Read"/>, for terms that anybody may have written: nothing is remembered.</summary>
    public static Rule Parse(string id, string terms)
    {
        try
        {
            var parts = JsonNode.Parse(terms)!.AsArray();
            var first = parts.Count > 3 ? 3 : 0;
            var rule = RuleFields.Unpack(
                id,
                [.. parts[first]!.AsArray().Select(number => (long)number!)],
                [.. parts[first + 1]!.AsArray().Select(text => (string?)text)]);
            rule = parts.Count > 5 && (string?)parts[5] == CountsLocally ? rule with { OnError = OnError.Local } : rule;
            return (string?)parts[2] is { } key ? rule with { Override = new(id, key, rule.Limit, EditNote.Program) } : rule;
        }
        catch (Exception e) when (e is not FormatException)
        {
            throw new FormatException($"The terms of rule '{ShownText.Of(id)}' cannot be read: the client and the server have different versions.", e);
        }
    }

    private static string WriteLocal(Rule rule, string? overrideKey)
    {
        var open = rule with { OnError = OnError.Allow };
        var plain = RuleFields.PackWithoutExtensions(open);
        var first = PartsOf((plain.Numbers, plain.Texts));
        return new JsonArray([.. first, overrideKey, .. PartsOf(RuleFields.Pack(open)), CountsLocally]).ToJsonString();
    }

    private static JsonNode[] PartsOf((long[] Numbers, string?[] Texts) pack) =>
        [new JsonArray([.. pack.Numbers.Select(number => (JsonNode)number)]), new JsonArray([.. pack.Texts.Select(text => (JsonNode?)text)])];
}
