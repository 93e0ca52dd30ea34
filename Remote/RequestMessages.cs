using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Remote.Messages;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>Writes requests as messages.</summary>
internal static class RequestMessages
{
    // The longest wait that a server accepts.
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    public static Wire.AcquireRequest Write(in ThrottleRequest request)
    {
        var message = new Wire.AcquireRequest
        {
            Cost = request.Cost,
            Wait = MessageTime.Write(request.MaxWait > MaxWait ? MaxWait : request.MaxWait),
            IgnoredSpelling = (uint)request.Attributes.Ignores,
            OtherSpellings = (uint)(request.Attributes.Spellings & ~OtherSpellings.Aliases),
            WithGrants = true,
            Trial = request.IsTrial,
            WithoutOverflow = request.SkipsOverflow,
        };
        message.MoreRules.Add(request.Others.Select(part => part.Rule).OfType<string>());
        AddTo(message.Attributes, request.Attributes);
        foreach (var (name, value) in request.Attributes.Aliases)
        {
            message.Aliases.Add(new Wire.Alias { Name = name, Value = value });
        }

        if (request.Rule is { } rule)
        {
            message.Rule = rule;
        }

        if (request.Key is { } key)
        {
            message.Key = key;
        }

        if (request.Id is { } id)
        {
            (message.Id, message.IdLifetime, message.ReturnAtEnd) = (id.Text, MessageTime.Write(id.Lifetime) ?? new(), id.OnExpiry == OnExpiry.Return);
            message.Hold = id.IsHold;
            message.MissedAt = request.MissedAt == 0 ? null : MessageTime.Write(new DateTimeOffset(request.MissedAt, TimeSpan.Zero));
            message.KeepId = MessageTime.Write(TimeSpan.FromTicks(request.KeepTicks));
        }

        return message;
    }

    /// <summary>Writes attributes. If a name occurs twice, the first value counts.</summary>
    public static void AddTo(IDictionary<string, string> map, in Attributes attributes)
    {
        for (var i = 0; i < attributes.Count; i++)
        {
            var (name, value) = attributes[i];
            map.TryAdd(name, value);
        }
    }

    /// <summary>Writes what a decision granted.</summary>
    public static Wire.Granted Write(Decision decision)
    {
        var message = new Wire.Granted { At = MessageTime.Write(decision.At) };

        // A rule whose overflow has paid has no permits, but its pause still stops the call.
        var granting = decision.Rules.Where(answer => answer.Limiter.Grant.Permits > 0 || answer.PaidBy is not null);
        message.Rules.Add(granting.Select(answer => RuleMessages.Write(answer, withGrant: true)));
        return message;
    }
}
