using Google.Protobuf;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote.Messages;

/// <summary>Converts the answers of single rules. The server and the client use the same code.</summary>
internal static class RuleMessages
{
    /// <summary>Writes the answer of a rule.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="withGrant">Whether the reader needs <see cref="Wire.RuleDecision.Grant"/>.</param>
    public static Wire.RuleDecision Write(in RuleDecision answer, bool withGrant)
    {
        var limiter = answer.Limiter;
        return new()
        {
            Rule = answer.Rule.Id,
            Key = answer.Key,
            Mode = answer.Rule.Mode switch { RuleMode.Enforce => Wire.Mode.Enforce, RuleMode.Shadow => Wire.Mode.Shadow, _ => Wire.Mode.Off },
            Allowed = answer.IsAllowed,
            Limit = limiter.Limit,
            Remaining = limiter.Remaining,
            RetryAfter = MessageTime.Write(answer.RetryAfter),
            RetryHint = MessageTime.Write(answer.RetryHint),
            ResetAfter = MessageTime.WriteEnd(limiter.ResetAfterTicks),
            Delay = MessageTime.Write(answer.Delay),
            NeverFits = limiter.NeverFits,
            Override = answer.Rule.Override?.Key ?? "",
            Error = answer.Error?.ToString() ?? "",
            PaidBy = answer.PaidBy ?? "",
            Local = answer.IsLocal,
            Grant = withGrant ? GrantOf(answer) : null,
        };
    }

    /// <summary>Reads what <see cref="Write"/> wrote with a grant.</summary>
    /// <exception cref="FormatException">The grant is missing, or is that of another version.</exception>
    public static RuleDecision Read(Wire.RuleDecision answer)
    {
        var grant = answer.Grant ?? throw new FormatException($"The grant of rule '{answer.Rule}' is missing; ask with_grants.");
        var rule = RuleTerms.Read(answer.Rule, grant.Terms);
        if (Failure.TryParse(answer.Error) is { } error)
        {
            return new(rule, answer.Key, error);
        }

        var reset = MessageTime.ReadEnd(answer.ResetAfter);
        var turn = rule.Limit is ConcurrencySpec ? MessageTime.Read(answer.RetryHint).Ticks : 0;
        var limiter = answer.NeverFits ? LimiterDecision.TooLarge(answer.Limit, answer.Remaining, reset)
            : answer.Allowed ? LimiterDecision.Allowed(answer.Limit, answer.Remaining, MessageTime.Read(answer.Delay).Ticks, reset, Read(grant))
            : LimiterDecision.Refused(answer.Limit, answer.Remaining, MessageTime.Read(answer.RetryAfter).Ticks, reset)
                .WithNextPermitAfter(turn);
        return new(rule, answer.Key, limiter with { IsLocal = answer.Local }) { PaidBy = answer.PaidBy.Length > 0 ? answer.PaidBy : null };
    }

    /// <summary>Reads a grant.</summary>
    public static Grant Read(Wire.Grant grant) => new(
        Math.Max(grant.Permits, grant.LocalPermits),
        grant.ValidAt,
        grant.HasExpiresAt ? grant.ExpiresAt : Ticks.Never,
        grant.Lease.Length == 16 ? new(grant.Lease.Span) : default);

    private static Wire.Grant GrantOf(in RuleDecision answer)
    {
        var grant = answer.Limiter.Grant;
        var message = new Wire.Grant { Permits = grant.Permits, ValidAt = grant.ValidAt, Terms = RuleTerms.Write(answer.Rule) };
        if (grant.ExpiresAt != Ticks.Never)
        {
            message.ExpiresAt = grant.ExpiresAt;
        }

        if (grant.LeaseId != default)
        {
            message.Lease = ByteString.CopyFrom(grant.LeaseId.ToByteArray());
        }
        else if (answer.IsLocal)
        {
            message.Permits = 0;
            message.LocalPermits = grant.Permits;
        }

        return message;
    }
}
