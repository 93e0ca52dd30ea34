using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>An engine whose link to the buckets of rules with <c>login</c> in their id can be cut. All others always answer.</summary>
public abstract class FallbackSetup : IDisposable
{
    private protected static readonly Rule Login = LimitBy.SlidingLog("login", 3, "1m", "user") with { OnError = OnError.Local };
    private protected static readonly ThrottleRequest Ann = new([("user", "ann")]);

    private protected static readonly Rule[] Threes =
    [
        Login,
        LimitBy.TokenBucket("any", 3, "1/h"),
        LimitBy.Gcra("any", "1/h", 3),
        LimitBy.LeakyBucket("any", 3, "1/h"),
        LimitBy.FixedWindow("any", 3, "1d"),
        LimitBy.SlidingWindow("any", 3, "1h"),
        LimitBy.Concurrency("any", 3, "1m"),
    ];

    private readonly List<FallbackBuckets> _fallbacks = [];

    private protected FallbackSetup()
    {
        Real = new(Rules, new() { TimeProvider = Time });
        Link = new(Real.Buckets);
        Instruments = new(this);
        Engine = StartProcess(Link);
    }

    private protected VirtualTimeProvider Time { get; } = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private protected LocalRules Rules { get; } = new([Login]);

    private protected LocalThrottle Real { get; }

    private protected CuttableBuckets Link { get; }

    private protected ThrottleInstruments Instruments { get; }

    private protected ThrottleEngine Engine { get; }

    public void Dispose()
    {
        _fallbacks.ForEach(fallback => fallback.Dispose());
        Instruments.Dispose();
        Real.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns the engine of another process, whose link is never cut.</summary>
    private protected ThrottleEngine StartOtherProcess() => StartProcess(Real.Buckets);

    private protected ThrottleEngine StartProcess(IBuckets buckets)
    {
        _fallbacks.Add(new(buckets, Rules, Time, memoryBytes: 1_000_000));
        return new(Rules, _fallbacks[^1], new(Time), Instruments);
    }

    private protected sealed class CuttableBuckets(IBuckets inner) : IBuckets
    {
        private static readonly Failure Cut = Failure.Of(FailureReason.OwnerUnreachable);

        public bool IsCut { get; set; }

        /// <summary>Whether operations still arrive while the link is cut, and only their answers are lost.</summary>
        public bool DeliversCalls { get; set; }

        bool IBuckets.AreRemote => true;

        public ValueTask<Answer<LimiterDecision>> AcquireAsync(
            BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) => Fails(call)
            ? new(Answer<LimiterDecision>.Failed(Cut))
            : inner.AcquireAsync(call, maxWaitTicks, waitUntilDue, cancellationToken);

        public ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
            BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public async ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
        {
            var answer = Fails(call) && !DeliversCalls ? default : await inner.RunAsync(call, op, cancellationToken);
            return Fails(call) ? Answer<TResult>.Failed(Cut) : answer;
        }

        async ValueTask<bool> IBuckets.AnswerAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken)
        {
            foreach (var place in requests.SelectMany(all.PlacesOf))
            {
                all.Answers[place] = await AcquireAsync(all.Calls[place], all.MaxWaitTicks, waitUntilDue: false, cancellationToken);
            }

            return false;
        }

        private bool Fails(in BucketCall call) =>
            IsCut && call.Rule.Limit.HasBuckets && call.Rule.Id.Contains("login", StringComparison.Ordinal);
    }
}
