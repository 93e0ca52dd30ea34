using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Server.Audit;

namespace Throttle.Server.Redis;

/// <summary>Writes decisions as maps. In RESP2, names and values alternate. The first value is 1 for allowed and 0 for refused.</summary>
/// <remarks>
/// Durations are milliseconds, rounded up. <c>retry-after-ms</c> is 0 if the request is allowed, and -1 if no retry can succeed.
/// <c>reset-after-ms</c> is -1 if the bucket does not refill by time. Empty fields <c>at</c>, <c>lease</c>, <c>hold</c>, <c>error</c> and
/// <c>reason</c> are left out, and so is <c>mode</c> if the rule is enforced.
/// </remarks>
internal static class DecisionReply
{
    private const int AlwaysThere = 7;
    private const int MaxSeconds = 32;

    /// <summary>Writes the decision of all matching rules.</summary>
    /// <param name="writer">Writes the reply.</param>
    /// <param name="decision">The decision.</param>
    /// <param name="id">The id of the command, for its repeat if the outcome is unknown.</param>
    /// <param name="isPeek">Whether the command could change nothing.</param>
    /// <param name="isEmptyRefund">Whether the command was a refund that gave nothing back.</param>
    public static void Write(RespWriter writer, Decision decision, string? id = null, bool isPeek = false, bool isEmptyRefund = false)
    {
        var rules = decision.Rules;
        var isUnknown = !isPeek && rules.IsOutcomeUnknown();
        var at = decision.IsAllowed && rules.Count > 0 ? decision.At : (DateTimeOffset?)null;
        var retry = Retry(decision.IsAllowed, decision.NeverFits, decision.RetryHint);
        var rest = new Rest(at, decision.Lease, decision.Hold, decision.Error, Mode: null, decision.Reason, decision.IsRepeated, isUnknown, isUnknown ? id : null);
        rest = rest with { PaidBy = decision.PaidBy, IsEmptyRefund = isEmptyRefund, IsLocal = decision.IsLocal };
        WriteHead(writer, decision.IsAllowed, rest);
        WriteLevel(writer, decision.Rule, decision.Key, decision.Error is null ? (decision.Limit, decision.Remaining) : null);
        WriteTimes(writer, retry, decision.ResetAfter, decision.Delay);
        WriteRest(writer, rest);
    }

    /// <summary>Writes the decision of one rule. A shadow rule allows everything.</summary>
    public static void Write(RespWriter writer, RuleDecision said)
    {
        var isAllowed = said.IsAllowed || said.Rule.Mode != RuleMode.Enforce;
        var told = LocalInstant.Told(said.Limiter.Grant.ValidAt, said.IsLocal, [said]);
        var at = said.IsAllowed && said.Limiter.Grant.Permits > 0 ? Core.Time.Ticks.ToInstant(told) : (DateTimeOffset?)null;
        var mode = said.Rule.Mode switch { RuleMode.Enforce => null, RuleMode.Shadow => "shadow", _ => "off" };
        var rest = new Rest(at, said.Lease, Hold: null, said.Error, mode, (said.Rule.Limit as BlockSpec)?.Reason);
        rest = rest with { IsLocal = said.IsLocal };
        WriteHead(writer, isAllowed, rest);
        WriteLevel(writer, said.Rule, said.Key, said.Error is null ? (said.Limiter.Limit, said.Limiter.Remaining) : null);
        WriteTimes(writer, Retry(isAllowed, said.Limiter.NeverFits, said.RetryHint), said.ResetAfter, said.Delay);
        WriteRest(writer, rest);
    }

    /// <summary>Writes an instant as seconds since 1970, exact to 100 ns.</summary>
    public static void WriteInstant(RespWriter writer, DateTimeOffset instant)
    {
        Span<byte> text = stackalloc byte[MaxSeconds];
        writer.Bulk(text[..SecondsJson.FormatInstant(instant, text)]);
    }

    private static long? Retry(bool isAllowed, bool neverFits, TimeSpan retryAfter) =>
        isAllowed ? 0 : neverFits || retryAfter == TimeSpan.Zero ? null : MillisecondsUp(retryAfter);

    private static void WriteHead(RespWriter writer, bool isAllowed, in Rest rest)
    {
        writer.Map(AlwaysThere + 1 + rest.Count);
        writer.Bulk("allowed"u8);
        writer.Integer(isAllowed ? 1 : 0);
    }

    private static void WriteLevel(RespWriter writer, Rule? rule, string key, (long Limit, long Remaining)? level)
    {
        WriteText(writer, "rule"u8, rule?.Id);
        WriteText(writer, "key"u8, rule is null ? null : key);
        var isLimited = rule is { Limit: not UnlimitedSpec };
        WriteNumber(writer, "limit"u8, isLimited ? level?.Limit : null);
        WriteNumber(writer, "remaining"u8, isLimited ? level?.Remaining : null);
    }

    private static void WriteTimes(RespWriter writer, long? retry, TimeSpan resetAfter, TimeSpan delay)
    {
        WriteNumber(writer, "retry-after-ms"u8, retry ?? -1);
        WriteNumber(writer, "reset-after-ms"u8, resetAfter == TimeSpan.MaxValue ? -1 : MillisecondsUp(resetAfter));
        WriteNumber(writer, "delay-ms"u8, MillisecondsUp(delay));
    }

    private static void WriteRest(RespWriter writer, in Rest rest)
    {
        if (rest.At is { } instant)
        {
            writer.Bulk("at"u8);
            WriteInstant(writer, instant);
        }

        WriteIfAny(writer, "lease"u8, rest.Lease);
        WriteIfAny(writer, "hold"u8, rest.Hold);
        WriteIfAny(writer, "error"u8, rest.Error?.ToString());
        WriteIfAny(writer, "mode"u8, rest.Mode);
        WriteIfAny(writer, "reason"u8, rest.Reason);
        if (rest.IsRepeated)
        {
            WriteNumber(writer, "repeated"u8, 1);
        }

        if (rest.IsOutcomeUnknown)
        {
            WriteNumber(writer, "outcome-unknown"u8, 1);
        }

        WriteIfAny(writer, "id"u8, rest.Id);
        WriteIfAny(writer, "paid-by"u8, rest.PaidBy);
        if (rest.IsEmptyRefund)
        {
            WriteNumber(writer, "returned"u8, 0);
        }

        if (rest.IsLocal)
        {
            WriteNumber(writer, "local"u8, 1);
        }
    }

    private static void WriteIfAny(RespWriter writer, ReadOnlySpan<byte> name, string? value)
    {
        if (value is not null)
        {
            WriteText(writer, name, value);
        }
    }

    private static void WriteText(RespWriter writer, ReadOnlySpan<byte> name, string? value)
    {
        writer.Bulk(name);
        if (value is null)
        {
            writer.Null();
        }
        else
        {
            writer.Bulk(value);
        }
    }

    private static void WriteNumber(RespWriter writer, ReadOnlySpan<byte> name, long? value)
    {
        writer.Bulk(name);
        if (value is null)
        {
            writer.Null();
        }
        else
        {
            writer.Integer(value.Value);
        }
    }

    public static long MillisecondsUp(TimeSpan time) =>
        (time.Ticks / TimeSpan.TicksPerMillisecond) + (time.Ticks % TimeSpan.TicksPerMillisecond > 0 ? 1 : 0);

    /// <summary>The fields that are left out if they are null or false.</summary>
    private readonly record struct Rest(
        DateTimeOffset? At, string? Lease, string? Hold, Failure? Error, string? Mode, string? Reason, bool IsRepeated = false, bool IsOutcomeUnknown = false, string? Id = null)
    {
        public string? PaidBy { get; init; }

        public bool IsEmptyRefund { get; init; }

        public bool IsLocal { get; init; }

        public int Count => (At is null ? 0 : 1) + (Lease is null ? 0 : 1) + (Hold is null ? 0 : 1) + (Error is null ? 0 : 1) + (Mode is null ? 0 : 1) + (Reason is null ? 0 : 1)
            + (IsRepeated ? 1 : 0) + (IsOutcomeUnknown ? 1 : 0) + (Id is null ? 0 : 1) + (PaidBy is null ? 0 : 1)
            + (IsEmptyRefund ? 1 : 0) + (IsLocal ? 1 : 0);
    }
}
