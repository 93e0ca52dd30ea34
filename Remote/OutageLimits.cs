using System.Runtime.CompilerServices;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Remote;

/// <summary>
/// Counts the rules with <c>on-error: local</c> in this process while the server does not answer. Safe for concurrent use.
/// </summary>
internal sealed class OutageLimits : IDisposable
{
    private readonly LocalRules _rules = new([]);
    private readonly ConditionalWeakTable<Rule, Rule> _answered = [];
    private readonly Lock _replacing = new();
    private readonly FallbackBuckets _buckets;
    private readonly ThrottleInstruments _instruments;
    private readonly ThrottleEngine _engine;
    private volatile FailClosedRules? _source;

    public OutageLimits(TimeProvider time)
    {
        _buckets = new(new NoBuckets(), _rules, time);
        _instruments = new(scope: this);
        _engine = new(_rules, _buckets, new(time), _instruments);
    }

    /// <summary>Takes back, settles and renews what this process has granted. For all else it reports a failure.</summary>
    public IThrottle Throttle => _engine;

    /// <summary>Decides a request that names its rules.</summary>
    public async ValueTask<Decision> AskAsync(
        FailClosedRules known, ThrottleRequest request, Asked asked, CancellationToken cancellationToken)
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

    private void Follow(FailClosedRules known)
    {
        if (ReferenceEquals(known, _source))
        {
            return;
        }

        lock (_replacing)
        {
            _rules.Replace(known.CountedLocally);
            _source = known;
        }
    }

    /// <summary>The buckets of a server that is away.</summary>
    private sealed class NoBuckets : IBuckets
    {
        private static readonly Failure Away = Failure.Of(FailureReason.NotConnected);

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            new(Answer<LimiterDecision>.Failed(Away));

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            new(Array.ConvertAll(calls, _ => Answer<LimiterDecision>.Failed(Away)));

        public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
            new(Answer<TResult>.Failed(Away));
    }
}
