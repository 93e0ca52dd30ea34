using System.ComponentModel;
using System.Text.Json;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server.Audit;

namespace Throttle.Server.Http;

/// <summary>Writes decisions as JSON, with the fields of the answer to <c>POST /v1/acquire</c>.</summary>
/// <remarks>
/// Times are decimal seconds, exact to 100 ns; instants are seconds since 1970. Without a decisive rule, <c>rule</c>, <c>key</c>,
/// <c>limit</c> and <c>remaining</c> are null. If no rule matched at all, <c>matched</c> is false, and <c>reason</c> explains it.
/// <c>limit</c> and <c>remaining</c> are also null if there is an <c>error</c> or no limit. <c>reason</c> is also that of a rule that blocks.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DecisionJson
{
    private static readonly DateTimeOffset NeverExpires = Ticks.ToInstant(Ticks.Never);

    /// <summary>Writes the decision as one object. Its field <c>at</c> is <see cref="Decision.At"/>.</summary>
    public static void Write(Utf8JsonWriter writer, Decision decision)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(decision);
        writer.WriteStartObject();
        WriteFields(writer, decision, decision.At);
        writer.WriteEndObject();
    }

    /// <summary>Writes the answer to a request. If permits may have been taken without an answer, it says so, with the id for the repeat.</summary>
    internal static void WriteAnswer(Utf8JsonWriter writer, (Decision Decision, RequestId? Id, bool IsPeek) answer)
    {
        var (decision, rules) = (answer.Decision, answer.Decision.Rules);
        writer.WriteStartObject();
        WriteFields(writer, decision, rules, decision.At);
        if (!answer.IsPeek && rules.IsOutcomeUnknown())
        {
            writer.WriteBoolean("outcomeUnknown"u8, true);
            if (answer.Id is { } id)
            {
                writer.WriteString("id"u8, id.Text);
            }
        }

        writer.WriteEndObject();
    }

    /// <summary>Writes the decision's fields into an object that has already been started.</summary>
    /// <param name="writer">The writer, inside an object.</param>
    /// <param name="decision">The decision.</param>
    /// <param name="at">The instant to write as <c>at</c>.</param>
    public static void WriteFields(Utf8JsonWriter writer, Decision decision, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(decision);
        WriteFields(writer, decision, decision.Rules, at);
    }

    private static void WriteFields(Utf8JsonWriter writer, Decision decision, IReadOnlyList<RuleDecision> rules, DateTimeOffset at)
    {
        writer.WriteBoolean("allowed"u8, decision.IsAllowed);
        if (rules.Count == 0)
        {
            writer.WriteBoolean("matched"u8, false);
            writer.WriteString("reason"u8, "no rule matches"u8);
        }

        if (decision.Reason is { } reason)
        {
            writer.WriteString("reason"u8, reason);
        }
        else if (decision.IsPaused)
        {
            writer.WriteString("reason"u8, "the key is paused"u8);
        }

        WriteDecisive(writer, decision);
        WritePayer(writer, decision.PaidBy);
        WriteRetry(writer, decision);
        SecondsJson.Write(writer, "resetAfter"u8, decision.ResetAfter.Ticks);
        SecondsJson.Write(writer, "delay"u8, decision.Delay.Ticks);
        writer.WriteBoolean("neverFits"u8, decision.NeverFits);
        SecondsJson.WriteInstant(writer, "at"u8, at);
        WriteGrant(writer, decision);
        if (decision.Error is { } error)
        {
            writer.WriteString("error"u8, error.ToString());
        }

        WriteLocal(writer, decision.IsLocal);
        writer.WriteStartArray("rules"u8);
        for (var i = 0; i < rules.Count; i++)
        {
            WriteRule(writer, rules[i]);
        }

        writer.WriteEndArray();
    }

    private static void WriteDecisive(Utf8JsonWriter writer, Decision decision)
    {
        if (decision.Rule is not { } rule)
        {
            writer.WriteNull("rule"u8);
            writer.WriteNull("key"u8);
            writer.WriteNull("limit"u8);
            writer.WriteNull("remaining"u8);
            return;
        }

        writer.WriteString("rule"u8, rule.Id);
        writer.WriteString("key"u8, decision.Key);
        WriteLevel(writer, decision.Error is null && rule.Limit is not UnlimitedSpec, decision.Limit, decision.Remaining);
    }

    private static void WriteRetry(Utf8JsonWriter writer, Decision decision)
    {
        SecondsJson.Write(writer, "retryAfter"u8, decision.RetryAfter.Ticks);
        var hint = decision.RetryHint;
        if (hint != decision.RetryAfter)
        {
            SecondsJson.Write(writer, "retryHint"u8, hint.Ticks);
        }
    }

    private static void WriteGrant(Utf8JsonWriter writer, Decision decision)
    {
        if (decision.Lease is { } lease)
        {
            writer.WriteString("lease"u8, lease);
        }

        if (decision.Hold is { } hold)
        {
            writer.WriteString("hold"u8, hold);
        }

        if (decision.IsRepeated)
        {
            writer.WriteBoolean("repeated"u8, true);
        }

        if (decision.IsAllowed && decision.ExpiresAt is var expiresAt && expiresAt < NeverExpires)
        {
            SecondsJson.WriteInstant(writer, "expiresAt"u8, expiresAt);
        }
    }

    private static void WriteRule(Utf8JsonWriter writer, in RuleDecision rule)
    {
        writer.WriteStartObject();
        WriteName(writer, rule);
        writer.WriteBoolean("allowed"u8, rule.IsAllowed);
        WriteLevel(writer, rule);
        WritePayer(writer, rule.PaidBy);
        SecondsJson.Write(writer, "retryAfter"u8, rule.RetryAfter.Ticks);
        SecondsJson.Write(writer, "resetAfter"u8, rule.ResetAfter.Ticks);
        SecondsJson.Write(writer, "delay"u8, rule.Delay.Ticks);
        writer.WriteBoolean("neverFits"u8, rule.Limiter.NeverFits);
        if (rule.Lease is { } lease)
        {
            writer.WriteString("lease"u8, lease);
        }

        WriteError(writer, rule);
        WriteLocal(writer, rule.IsLocal);
        writer.WriteEndObject();
    }

    private static void WriteLocal(Utf8JsonWriter writer, bool isLocal)
    {
        if (isLocal)
        {
            writer.WriteBoolean("local"u8, true);
        }
    }

    private static void WritePayer(Utf8JsonWriter writer, string? payer)
    {
        if (payer is not null)
        {
            writer.WriteString("paidBy"u8, payer);
        }
    }

    private static void WriteName(Utf8JsonWriter writer, in RuleDecision rule)
    {
        writer.WriteString("rule"u8, rule.Rule.Id);
        writer.WriteString("key"u8, rule.Key);
        writer.WriteString("mode"u8, rule.Rule.Mode switch
        {
            RuleMode.Enforce => "enforce"u8,
            RuleMode.Shadow => "shadow"u8,
            _ => "off"u8,
        });
        if (rule.Rule.Override is { } exception)
        {
            writer.WriteString("override"u8, exception.Key);
        }
    }

    private static void WriteLevel(Utf8JsonWriter writer, in RuleDecision rule) =>
        WriteLevel(writer, rule.Error is null && rule.Rule.Limit is not UnlimitedSpec, rule.Limiter.Limit, rule.Limiter.Remaining);

    private static void WriteLevel(Utf8JsonWriter writer, bool isKnown, long limit, long remaining)
    {
        if (isKnown)
        {
            writer.WriteNumber("limit"u8, limit);
            writer.WriteNumber("remaining"u8, remaining);
        }
        else
        {
            writer.WriteNull("limit"u8);
            writer.WriteNull("remaining"u8);
        }
    }

    private static void WriteError(Utf8JsonWriter writer, in RuleDecision rule)
    {
        if (rule.Error is { } error)
        {
            writer.WriteString("error"u8, error.ToString());
        }
    }
}
