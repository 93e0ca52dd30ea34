using System.Runtime.CompilerServices;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <summary>
/// Counts the rules with <c>on-error: local</c> in this process while their buckets cannot be asked. Safe for concurrent use.
/// </summary>
internal sealed class OutageLimits : IDisposable
{
    private readonly LocalRules _rules = new([]);
    private readonly ConditionalWeakTable<Rule, Rule> _answered = [];
    private readonly Lock _replacing = new();
    private readonly FallbackBuckets _buckets;
    private readonly ThrottleInstruments _instruments;
    private readonly ThrottleEngine _engine;
    private volatile IReadOnlyList<Rule>? _source;

    private OutageLimits(TimeProvider time, FailureReason reason, bool hasMetrics)
    {
        _buckets = new(new AbsentBuckets(reason), _rules, time);
        _instruments = new(scope: this, hasMetrics);
        _engine = new(_rules, _buckets, new(time), _instruments);
    }

    /// <summary>Takes back, settles and renews what this process has granted. For all else it reports a failure.</summary>
    public IThrottle Throttle => _engine;

    public static OutageLimits ForAbsentServer(TimeProvider time) => new(time, FailureReason.NotConnected, hasMetrics: true);

    /// <summary>The process has another engine, whose metrics these would overwrite.</summary>
    public static OutageLimits ForRemovedRules(TimeProvider time) => new(time, FailureReason.RulesDiffer, hasMetrics: false);

    /// <summary>Decides a request that names its rules. Another list of rules replaces the one of earlier calls.</summary>
    public async ValueTask<Decision> AskAsync(
        IReadOnlyList<Rule> known, ThrottleRequest request, Asked asked, CancellationToken cancellationToken)
    {
        Follow(known);
        var asking = asked == Asked.Peek
            ? _engine.PeekAsync(request, cancellationToken)
            : _engine.AskAsync(request, asked == Asked.WhenDue, cancellationToken);
        var decision = await asking.ConfigureAwait(false);
        foreach (var answer in decision.Rules)
        {
            _answered.TryAdd(answer.Rule, answer.Rule);
        }

        return decision;
    }

    /// <summary>Whether this process has made a decision, or the one that it is a part of. A server counts locally, too.</summary>
    public bool HasMade(Decision decision) => decision.Rules is [var first, ..] && _answered.TryGetValue(first.Rule, out _);

    /// <summary>Whether this is the instant of a recent grant of this process.</summary>
    public bool HasGrantedAt(DateTimeOffset at) => _buckets.HasGrantedAt(at.UtcTicks);

    public void Dispose()
    {
        _buckets.Dispose();
        _instruments.Dispose();
    }

    private void Follow(IReadOnlyList<Rule> known)
    {
        if (ReferenceEquals(known, _source))
        {
            return;
        }

        lock (_replacing)
        {
            _rules.Replace(known);
            _source = known;
        }
    }
}
