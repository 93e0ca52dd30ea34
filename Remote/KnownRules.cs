using System.Collections.Concurrent;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Wire = Throttle.Remote.Protocol;

namespace Throttle.Remote;

/// <summary>Decides requests that the server did not answer, by the <c>on-error</c> of their rules as far as they are known.</summary>
/// <param name="unknown">Stands for all rules that are not known.</param>
/// <param name="time">The clock of the rules that count in this process.</param>
internal sealed class KnownRules(Rule unknown, TimeProvider time) : IDisposable
{
    private const int MaxKnown = 10_000;

    private readonly ConcurrentDictionary<string, Rule> _known = new(StringComparer.Ordinal);
    private readonly Lazy<OutageLimits> _limits = new(() => OutageLimits.ForAbsentServer(time));

    // Null until a server has sent them, which one of version 0.1.0 never does.
    private volatile FailClosedRules? _failClosed;

    /// <summary>Identifies the known rules that fail closed, so that the server need not send them again.</summary>
    public string Tag => _failClosed?.Tag ?? "none";

    /// <summary>The counts in this process; null until an outage has needed them.</summary>
    public OutageLimits? Limits => _limits.IsValueCreated ? _limits.Value : null;

    /// <summary>Returns the key of a request's bucket under a rule.</summary>
    public static string KeyOf(Rule rule, in ThrottleRequest request) =>
        request.Key is { } key ? rule.NormalizeKey(key) : rule.KeyOf(request.Attributes.BoundInKeys(), missing: "");

    /// <summary>Takes the rules that fail closed from the server.</summary>
    /// <returns>The reason why this version cannot read them; null if it can.</returns>
    public Exception? Take(Wire.FailClosedRules message)
    {
        try
        {
            _failClosed = string.Equals(message.Tag, Tag, StringComparison.Ordinal) ? _failClosed : new(message);
            return null;
        }
        catch (Exception e) when (e is FormatException or InvalidRulesException)
        {
            _failClosed = null;
            return e;
        }
    }

    /// <summary>Remembers the rules that have answered a request.</summary>
    public void Note(in ThrottleRequest request, Decision decision)
    {
        _failClosed?.Learn(request, decision);
        if (decision.Rule is { } rule && (_known.TryGetValue(rule.Id, out var known) ? known.OnError != rule.OnError : _known.Count < MaxKnown))
        {
            _known[rule.Id] = rule;
        }
    }

    /// <summary>Returns the rule with an id, or one that stands for it.</summary>
    public Rule Named(string id) => _known.GetValueOrDefault(id) ?? unknown with { Id = id };

    public void Dispose() => Limits?.Dispose();

    /// <summary>Decides a request for permits. A rule that fails closed comes before those that count in this process.</summary>
    public ValueTask<Decision> DecideAsync(in ThrottleRequest request, Failure failure, Asked asked, CancellationToken cancellationToken)
    {
        var known = _failClosed;
        return known is { CountedLocally.Count: > 0 } && known.Find(request) is null && known.FindLocal(request) is { } named
            ? _limits.Value.AskAsync(known.CountedLocally, named, asked, cancellationToken)
            : new(Decide(request, failure));
    }

    /// <inheritdoc cref="FailClosedRules.FindLocal"/>
    public ThrottleRequest? FindLocal(in ThrottleRequest request) => _failClosed?.FindLocal(request);

    /// <summary>Refunds a request that this process has granted; null for any other. Without an instant or id, any grant will do.</summary>
    public async ValueTask<Decision?> TryRefundAsync(ThrottleRequest request, DateTimeOffset? at, CancellationToken cancellationToken)
    {
        if (Limits is not { } limits || FindLocal(request) is not { } named)
        {
            return null;
        }

        var refunded = await limits.Throttle.ReturnAsync(named, at, cancellationToken).ConfigureAwait(false);
        return refunded.IsReturned ? refunded : null;
    }

    /// <summary>Decides a request without counting it.</summary>
    public Decision Decide(in ThrottleRequest request, Failure failure)
    {
        // The server's list is newer than a rule's last answer.
        var failClosed = _failClosed;
        var named = request.Rule is { } id ? _known.GetValueOrDefault(id) : null;
        var isOutdated = failClosed is not null && named?.OnError == OnError.Deny;
        var rule = failClosed?.Find(request) ?? (isOutdated ? null : named) ?? unknown;
        return Decision.Now(new(rule, KeyOf(rule, request), failure));
    }
}
